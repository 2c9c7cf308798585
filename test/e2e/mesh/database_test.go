//go:build cluster

package mesh_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"

	"aether.io/aether/test/cluster/image"
	"aether.io/aether/test/framework/must"
)

// Each program runs in its own strict namespace, without any setting for the mesh.
func TestMeshCarriesDatabases(t *testing.T) {
	for name, check := range map[string]func(rig){"Redis": checkRedis, "etcd": checkEtcd, "PostgreSQL": checkPostgreSQL} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := newRig(t, managed, strict)
			t.Cleanup(func() {
				if t.Failed() {
					t.Log(r.Kubectl("get", "pods", "--output=wide"))
					t.Log(r.Kubectl("logs", "--selector=tier=database", "--prefix", "--tail=30", "--ignore-errors"))
				}
			})
			check(r)
		})
	}
}

// database is a pod that nothing restarts or replaces. If the namespace has a headless Service "members",
// the pod's DNS name is NAME.members.
type database struct {
	name, node, image, port string
	command                 []string // replaces the image's entrypoint, if set
}

const databasePod = `
apiVersion: v1
kind: Pod
metadata: {name: %[1]s, labels: {app: %[1]s, tier: database}}
spec:
  nodeName: %[2]s
  hostname: %[1]s
  subdomain: members
  restartPolicy: Never
  terminationGracePeriodSeconds: 1
  securityContext: {runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}}
  volumes: [{name: tmp, emptyDir: {}}]
  containers:
    - name: database
      image: %[3]s
      command: %[5]s
      workingDir: /tmp
      readinessProbe: {tcpSocket: {port: %[4]s}, periodSeconds: 1}
      volumeMounts: [{name: tmp, mountPath: /tmp}]
      ` + restricted + `
`

// startDatabases creates the pods and waits until they are ready.
func (r rig) startDatabases(databases ...database) {
	r.Helper()
	var manifests, names []string
	for _, d := range databases {
		command := must.Get(json.Marshal(append([]string{}, d.command...)))(r)
		manifests = append(manifests, fmt.Sprintf(databasePod, d.name, d.node, d.image, d.port, command))
		names = append(names, "pod/"+d.name)
	}
	r.Apply(strings.Join(manifests, "---"))
	r.Kubectl(append([]string{"wait", "--for=condition=Ready", waitFlag}, names...)...)
}

// importDebian loads an image into the nodes and returns its name.
func (r rig) importDebian(d image.Debian) string {
	r.Helper()
	img := must.Get(d.Unpack(r.Context(), r.TempDir()))(r)
	must.NoError(r, r.Cluster.ImportImage(r.Context(), img))
	return img.Name
}

const serverServices = `
apiVersion: v1
kind: Service
metadata: {name: server}
spec: {selector: {app: server}, ports: [{port: %s}]}
---
apiVersion: v1
kind: Service
metadata: {name: server-headless}
spec: {clusterIP: None, selector: {app: server}}
`

// serverHosts returns the names in serverServices.
func serverHosts() []string { return []string{"server", "server-headless"} }

// expectMeshOnly waits until a pod refuses plaintext. Later calls to it can succeed only through the mesh.
func (r rig) expectMeshOnly(name, port string) {
	r.Helper()
	outside := r.sibling("outside")
	outside.Deploy(app{Name: "client", Node: clientNode})
	r.awaitRefusal(outside.from("client"), net.JoinHostPort(r.podIP(name), port))
}

// expectOutput runs a command once in a pod. It fails the test unless the command succeeds and prints want.
func (r rig) expectOutput(pod string, command []string, want string) {
	r.Helper()
	if out := r.Kubectl(append([]string{"exec", pod, "--"}, command...)...); !strings.Contains(out, want) {
		r.Errorf("%s in pod %s printed %q, want %q", command, pod, out, want)
	}
}

// output runs a short command in a pod. It returns the standard output, followed by the error and the
// standard error if the command fails.
func (r rig) output(ctx context.Context, pod string, command []string) string {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	out, err := r.Cluster.Kubectl(ctx, "", append([]string{"exec", "--namespace=" + r.Namespace, pod, "--"}, command...)...)
	if err != nil {
		return out + err.Error()
	}
	return out
}

// awaitOutput repeats a command in a pod until its output has all the parts.
func (r rig) awaitOutput(pod string, command []string, parts ...string) {
	r.Helper()
	r.Eventually(func(ctx context.Context) string {
		out := r.output(ctx, pod, command)
		if slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(out, part) }) {
			return fmt.Sprintf("%s in pod %s printed %q, want %q", command, pod, out, parts)
		}
		return ""
	})
}
