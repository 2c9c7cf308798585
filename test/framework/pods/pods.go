// Package pods is the fixture for tests that run against the Aether installation created by "make
// cluster-up". Each test gets its own namespace and must undo any change to the installation.
package pods

import (
	"context"
	"crypto/rand"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"aether.io/aether/test/cluster"
	"aether.io/aether/test/cluster/build"
	"aether.io/aether/test/cluster/release"
	"aether.io/aether/test/framework/wait"
)

// Timeout is the timeout for each wait in a test.
const Timeout = 2 * time.Minute

// Rig gives one test access to the cluster.
type Rig struct {
	testing.TB
	release.Release
	Namespace string // the test's namespace; enforces the restricted Pod Security level
	Class     string // GatewayClass used by the Gateway method

	namespaces *[]string // all namespaces created for the test
}

// New creates a namespace that is deleted when the test ends. It fails the test if the cluster is not
// running. If the test fails, Aether's state is logged.
func New(t testing.TB) *Rig {
	t.Helper()
	root, err := build.Root(".")
	if err != nil {
		t.Fatal(err)
	}
	c, err := cluster.In(cluster.DefaultDir(root))
	if err != nil {
		t.Fatal(err)
	}
	cache, err := build.Cache()
	if err != nil {
		t.Fatal(err)
	}
	helm, err := build.Helm(root).Find(cache)
	if err != nil {
		t.Fatal(err)
	}
	rel, err := release.New(release.Config{
		Cluster: c, Root: root, Programs: filepath.Join(root, "bin"), Probe: filepath.Join(root, ".build/cluster-tools/probe"),
		Envoy: os.Getenv("AETHER_ENVOY"), Helm: helm, Out: t.Output(),
	})
	if err != nil {
		t.Fatal(err)
	}
	r := In(t, rel, "test-"+strings.ToLower(rand.Text()[:8]))
	if _, err := os.Stat(c.Kubeconfig()); err != nil {
		t.Fatalf("there is no cluster: run make cluster-up (%v)", err)
	}
	if _, err := c.Kubectl(t.Context(), "", "get", "deployment/aether-controller", "--namespace="+release.Namespace); err != nil {
		t.Fatalf("Aether is not installed in the cluster: run make cluster-up (%v)", err)
	}
	// Upgrades by the test leave the mesh as "make cluster-up" installed it.
	if r.Mesh, err = rel.MeshInstalled(t.Context()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		ctx := context.WithoutCancel(t.Context())
		if t.Failed() {
			t.Log(rel.State(ctx))
		}
		if _, err := c.Kubectl(ctx, "", append([]string{"delete", "namespace", "--timeout=" + Timeout.String()}, *r.namespaces...)...); err != nil {
			t.Error(err)
		}
	})
	r.createNamespace()
	return r
}

// In returns a Rig for a namespace of the release's cluster. It neither creates nor deletes the namespace.
func In(t testing.TB, rel release.Release, namespace string) *Rig {
	return &Rig{TB: t, Release: rel, Namespace: namespace, Class: "coxswain", namespaces: &[]string{}}
}

func (r *Rig) createNamespace() {
	r.Helper()
	*r.namespaces = append(*r.namespaces, r.Namespace)
	r.Apply(fmt.Sprintf("{apiVersion: v1, kind: Namespace, metadata: {name: %s, labels: {pod-security.kubernetes.io/enforce: restricted}}}", r.Namespace))
}

// NewNamespace creates an additional namespace and returns a Rig for it. The namespace is deleted with the
// test's first one, and its state is logged if the test fails.
func (r *Rig) NewNamespace(name string) *Rig {
	r.Helper()
	return r.NewNamespaceNamed(r.Namespace + "-" + name)
}

// NewNamespaceNamed is like NewNamespace, but takes the whole name.
func (r *Rig) NewNamespaceNamed(name string) *Rig {
	r.Helper()
	out := *r
	out.Namespace = name
	out.createNamespace()
	r.Cleanup(func() {
		if r.Failed() {
			r.Log(out.StateIn(context.WithoutCancel(r.Context()), out.Namespace))
		}
	})
	return &out
}

// Kubectl runs kubectl in the test's namespace and returns its output. It also works during test
// cleanup.
func (r *Rig) Kubectl(args ...string) string {
	r.Helper()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(r.Context()), 2*Timeout)
	defer cancel()
	out, err := r.Cluster.Kubectl(ctx, "", append([]string{"--namespace=" + r.Namespace}, args...)...)
	if err != nil {
		r.Fatal(err)
	}
	return strings.TrimSpace(out)
}

// System runs kubectl in the release's namespace.
func (r *Rig) System(args ...string) string {
	r.Helper()
	return r.Kubectl(append([]string{"--namespace=" + release.Namespace}, args...)...)
}

// Apply applies a manifest in the test's namespace.
func (r *Rig) Apply(manifest string) {
	r.Helper()
	if _, err := r.Cluster.Kubectl(r.Context(), manifest, "apply", "--server-side", "--force-conflicts", "--namespace="+r.Namespace, "-f", "-"); err != nil {
		r.Fatal(err)
	}
}

// Eventually polls the function until it returns an empty string. On timeout it fails the test with
// the last string returned.
func (r *Rig) Eventually(check func(context.Context) string) {
	r.Helper()
	wait.ForContext(r, "wait for the cluster", func(ctx context.Context) error {
		problem := check(ctx)
		return wait.Expect(problem == "", "%s", problem)
	}, wait.Timeout(Timeout))
}

const backend = `
apiVersion: apps/v1
kind: Deployment
metadata: {name: NAME}
spec:
  replicas: 2
  selector: {matchLabels: {app: NAME}}
  template:
    metadata: {labels: {app: NAME}}
    spec:
      automountServiceAccountToken: false
      securityContext: {runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: echo
          image: ` + release.ProbeImage + `
          imagePullPolicy: IfNotPresent
          args: [echo, "8080"]
          readinessProbe: {tcpSocket: {port: 8080}, periodSeconds: 1, timeoutSeconds: 5}
          resources: {requests: {cpu: 20m}}
          securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
---
apiVersion: v1
kind: Service
metadata: {name: NAME}
spec: {selector: {app: NAME}, ports: [{port: 80, targetPort: 8080}]}
`

// Backend creates a Service on port 80 backed by two echo pods and waits until both are ready.
func (r *Rig) Backend(name string) {
	r.Helper()
	r.Apply(strings.ReplaceAll(backend, "NAME", name))
	r.Kubectl("rollout", "status", "deployment/"+name, "--timeout="+Timeout.String())
}

// Gateway creates a Gateway with an HTTP listener on port 80, and an HTTPRoute from host to service.
// The route is named after the Service.
func (r *Rig) Gateway(name, host, service string) {
	r.Helper()
	r.Apply(fmt.Sprintf(`
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: %[1]s}
spec: {gatewayClassName: %[4]s, listeners: [{name: http, protocol: HTTP, port: 80}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: %[3]s}
spec: {parentRefs: [{name: %[1]s}], hostnames: [%[2]s], rules: [{backendRefs: [{name: %[3]s, port: 80}]}]}
`, name, host, service, r.Class))
}

// Address waits until the Gateway is programmed and returns its address with port 80. It also waits
// until a connection succeeds, because Service routing is set up asynchronously.
func (r *Rig) Address(gateway string) string {
	r.Helper()
	r.Kubectl("wait", "--for=condition=Programmed", "gateway/"+gateway, "--timeout="+Timeout.String())
	address := net.JoinHostPort(r.Kubectl("get", "gateway", gateway, "--output=jsonpath={.status.addresses[0].value}"), "80")
	r.Eventually(func(ctx context.Context) string {
		conn, err := (&net.Dialer{Timeout: 2 * time.Second}).DialContext(ctx, "tcp", address)
		if err != nil {
			return err.Error()
		}
		_ = conn.Close()
		return ""
	})
	return address
}

// WaitForRollout waits until a Deployment in the release namespace has rolled out and its old pods have
// drained and been deleted.
func (r *Rig) WaitForRollout(deployment, component string) {
	r.Helper()
	r.System("rollout", "status", "deployment/"+deployment, "--timeout="+Timeout.String())
	want := r.System("get", "deployment", deployment, "--output=jsonpath={.spec.replicas}")
	r.Eventually(func(context.Context) string {
		names := strings.Fields(r.System("get", "pods", "--selector=app.kubernetes.io/component="+component, "--output=name"))
		if fmt.Sprint(len(names)) == want {
			return ""
		}
		return fmt.Sprintf("Deployment %s wants %s pods and has %s", deployment, want, strings.Join(names, ", "))
	})
}
