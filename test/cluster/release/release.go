// Package release installs Aether on the test cluster as a user would, with Helm. The namespace
// enforces the restricted Pod Security Standard, unless the mesh is enabled.
package release

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"aether.io/aether/test/cluster"
	"aether.io/aether/test/cluster/build"
	"aether.io/aether/test/cluster/supervise"
)

// The names that the installation guide recommends.
const (
	Namespace  = "aether-system"
	Name       = "aether"
	CRDRelease = "aether-crds" // Helm release of the CRD chart
)

// Timeout limits how long Helm waits for resources.
const Timeout = 3 * time.Minute

// Config configures a Release.
type Config struct {
	Cluster  cluster.Cluster
	Root     string    // source tree that contains the charts
	Programs string    // directory of Aether's binaries
	Probe    string    // path of the probe binary
	Envoy    string    // path of the Envoy binary
	Helm     string    // path of the Helm binary
	Values   []string  // values files for the aether chart; later files take precedence
	Args     []string  // additional arguments of "helm upgrade" for the aether chart
	Mesh     bool      // enable the mesh; Values take precedence
	TakeOver bool      // adopt existing objects that Helm did not create
	Out      io.Writer // receives progress messages
}

// Release is an installation of Aether.
type Release struct{ Config }

// New returns a Release after checking that the binaries in c exist.
func New(c Config) (Release, error) {
	for what, path := range map[string]string{"program": filepath.Join(c.Programs, "aether-controller"), "probe": c.Probe, "Envoy": c.Envoy, "Helm": c.Helm} {
		if info, err := os.Stat(path); err != nil || info.IsDir() {
			return Release{}, fmt.Errorf("%s %q not found: run make build envoy cluster-programs", what, path)
		}
	}
	return Release{c}, nil
}

// Up installs or upgrades Aether and waits until it is ready. On failure it writes diagnostics to Out.
func (r Release) Up(ctx context.Context) error {
	for _, step := range []struct {
		name string
		do   func(context.Context) error
	}{
		{"load images", r.Load},
		{"apply the Gateway API CRDs", r.GatewayAPI},
		{"create the namespace", func(ctx context.Context) error { return r.namespace(ctx, r.Mesh) }},
		{"install chart crds", func(ctx context.Context) error {
			return r.Install(ctx, CRDRelease, filepath.Join(r.Root, "charts/crds"))
		}},
		{"install chart aether", func(ctx context.Context) error {
			return r.Install(ctx, Name, filepath.Join(r.Root, "charts/aether"))
		}},
		{"restrict the namespace", func(ctx context.Context) error { return r.namespace(ctx, false) }},
	} {
		began := time.Now()
		if err := step.do(ctx); err != nil {
			fmt.Fprintln(r.Out, r.State(ctx)) // printed first, so that the error is the last line
			return fmt.Errorf("%s: %w", step.name, err)
		}
		if took := time.Since(began); took > time.Second {
			fmt.Fprintf(r.Out, "%s: %.1f s\n", step.name, took.Seconds())
		}
	}
	return nil
}

// GatewayAPI applies the CRDs that the build copied from the Gateway API module.
func (r Release) GatewayAPI(ctx context.Context) error {
	// The CRDs come from the working tree, because Root may be a revision with another layout.
	root, err := build.Root(".")
	if err != nil {
		return err
	}
	_, err = r.Cluster.Kubectl(ctx, "", "apply", "--server-side", "--force-conflicts", "-f", filepath.Join(root, "internal/source/crd/gateway-api"))
	if err != nil {
		return err
	}
	_, err = r.Cluster.Kubectl(ctx, "", "wait", "--for=condition=Established", "--timeout=60s", "customresourcedefinition", "--all")
	return err
}

const namespaceManifest = `
apiVersion: v1
kind: Namespace
metadata: {name: ` + Namespace + `, labels: {pod-security.kubernetes.io/enforce: %s}}
`

// namespace applies the release namespace. It allows privileged pods only if agents exist or are expected.
func (r Release) namespace(ctx context.Context, expectAgents bool) error {
	agents, err := r.MeshInstalled(ctx)
	if err != nil {
		return err
	}
	level := "restricted"
	if agents || expectAgents {
		level = "privileged"
	}
	_, err = r.Cluster.Kubectl(ctx, fmt.Sprintf(namespaceManifest, level), "apply", "--server-side", "-f", "-")
	return err
}

// MeshInstalled reports whether the release in Namespace has the mesh enabled.
func (r Release) MeshInstalled(ctx context.Context) (bool, error) {
	name, err := r.Cluster.Kubectl(ctx, "", "get", "daemonset/aether-agent", "--namespace="+Namespace, "--ignore-not-found", "--output=name")
	return name != "", err
}

// Install installs or upgrades a chart with the images of Load and waits until it is ready.
func (r Release) Install(ctx context.Context, name, chart string, args ...string) error {
	all := []string{"upgrade", name, chart, "--install", "--wait", "--timeout", Timeout.String()}
	if name == Name {
		images, err := r.Images(ctx)
		if err != nil {
			return err
		}
		all = append(append(all, images...), r.Args...)
		if r.Mesh {
			all = append(all, "--values", filepath.Join(r.Root, "test/cluster/release/mesh.yaml"))
		}
		for _, file := range r.Values {
			all = append(all, "--values", file)
		}
	}
	if r.TakeOver {
		all = append(all, "--take-ownership", "--force-conflicts")
	}
	_, err := r.Helm(ctx, append(all, args...)...)
	if err != nil || name != Name || !r.Mesh {
		return err
	}
	return r.AwaitDrains(ctx)
}

// AwaitDrains waits until the replaced agent pods are gone, which a rollout does not wait for. With Config.Mesh,
// their drain is short.
func (r Release) AwaitDrains(ctx context.Context) error {
	names, err := r.Cluster.Kubectl(ctx, "", "get", "pods", "--namespace="+Namespace, "--selector=app.kubernetes.io/component=agent",
		"--output=jsonpath={.items[?(@.metadata.deletionTimestamp)].metadata.name}")
	if err != nil || names == "" {
		return err
	}
	wait := []string{"wait", "--namespace=" + Namespace, "--for=delete", "--timeout=" + Timeout.String(), "pods"}
	_, err = r.Cluster.Kubectl(ctx, "", append(wait, strings.Fields(names)...)...)
	return err
}

// Helm runs helm and returns stdout. The error includes stderr. The namespace is Namespace unless args
// override it, and Helm's own files go in the cluster's directory.
func (r Release) Helm(ctx context.Context, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, r.Config.Helm, append([]string{"--kubeconfig", r.Cluster.Kubeconfig(), "--namespace", Namespace}, args...)...)
	home := filepath.Join(filepath.Dir(r.Cluster.Kubeconfig()), "helm-home")
	cmd.Env = append(os.Environ(), "HELM_CACHE_HOME="+home, "HELM_CONFIG_HOME="+home, "HELM_DATA_HOME="+home, "KUBECACHEDIR="+home, supervise.LessGC)
	out, err := cmd.Output()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		err = fmt.Errorf("helm %s: %w: %s", strings.Join(args, " "), err, strings.TrimSpace(string(exit.Stderr)))
	}
	return string(out), err
}

// State returns diagnostics: pods, Services, warning Events, Gateways and logs.
func (r Release) State(ctx context.Context) string { return r.StateIn(ctx, Namespace) }

// StateIn is like State for a release in another namespace.
func (r Release) StateIn(ctx context.Context, namespace string) string {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 30*time.Second)
	defer cancel()
	var out strings.Builder
	for _, args := range [][]string{
		{"get", "pods,services", "--output=wide"},
		{"get", "events", "--field-selector=type=Warning", "--output=custom-columns=OBJECT:.involvedObject.name,TIMES:.count,MESSAGE:.message"},
		{"get", "gateways", "--all-namespaces"},
		{"logs", "--selector=app.kubernetes.io/name=aether", "--all-containers", "--prefix", "--tail=15", "--ignore-errors"},
	} {
		text, err := r.Cluster.Kubectl(ctx, "", append(args, "--namespace="+namespace, "--request-timeout=5s")...)
		fmt.Fprintf(&out, "\n--- kubectl %s\n%s", strings.Join(args, " "), text)
		if err != nil {
			fmt.Fprintln(&out, err)
		}
	}
	return out.String()
}
