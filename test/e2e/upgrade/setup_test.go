//go:build cluster

package upgrade_test

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"aether.io/aether/test/cluster"
	"aether.io/aether/test/cluster/build"
	"aether.io/aether/test/cluster/release"
	"aether.io/aether/test/compat/fixture"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/wait"
)

func TestMain(m *testing.M) {
	cluster.Main()
	os.Exit(m.Run())
}

const backend = `
apiVersion: apps/v1
kind: Deployment
metadata: {name: shop}
spec:
  selector: {matchLabels: {app: shop}}
  template:
    metadata: {labels: {app: shop}}
    spec:
      containers:
        - name: echo
          image: ` + release.ProbeImage + `
          args: [echo, "8080"]
          resources: {requests: {cpu: 50m}} # otherwise a busy node starves the backend
---
apiVersion: v1
kind: Service
metadata: {name: shop}
spec: {selector: {app: shop}, ports: [{port: 80, targetPort: 8080}]}
`

const (
	system = "--namespace=" + release.Namespace
	// waitTimeout limits each wait. It is long enough for a machine that runs other tests too.
	waitTimeout = 3 * time.Minute
	// kubeletSync is the period of the kubelets' ConfigMap updates, which a CA rotation waits for.
	kubeletSync = 3 * time.Second
)

// testCluster is a cluster on which a release and this tree can be installed.
type testCluster struct {
	t                 *testing.T
	released, current release.Release
}

// newCluster starts a cluster with the nodes and IP families of config.
func newCluster(t *testing.T, from build.Release, config cluster.Config) testCluster {
	t.Helper()
	root := must.Get(build.Root("."))(t)
	helm := must.Get(build.Helm(root).Find(must.Get(build.Cache())(t)))(t)
	probe := must.Get(build.Tool(root, "probe"))(t)
	releasedRoot := must.Get(build.Revision(t.Context(), root, from.Version, t.Output()))(t)

	config.Root, config.Dir, config.KubeletSync, config.Out = root, must.Get(cluster.NewDir(root))(t), kubeletSync, t.Output()
	c := must.Get(cluster.In(config.Dir))(t)
	current := must.Get(release.New(release.Config{
		Cluster: c, Root: root, Programs: filepath.Join(root, "bin"), Probe: probe, Helm: helm,
		Envoy: os.Getenv("AETHER_ENVOY"), Out: t.Output(),
	}))(t)
	released := current
	released.Root, released.Programs = releasedRoot, filepath.Join(releasedRoot, "bin")

	t.Cleanup(func() {
		ctx := context.WithoutCancel(t.Context())
		if t.Failed() {
			t.Log(current.State(ctx))
		}
		must.NoError(t, c.Down(ctx))
	})
	must.NoError(t, cluster.Up(t.Context(), config))
	// Installing a release does not replace an image that the node already has.
	must.NoError(t, c.ImportImage(t.Context(), fixture.StrictEnvoyImage(t, release.EnvoyImage, current.Envoy)))
	return testCluster{t: t, released: released, current: current}
}

// phases returns a function that logs the name and the duration of the phase that has just ended.
func phases(t *testing.T) func(name string) {
	began := time.Now()
	return func(name string) {
		t.Helper()
		t.Logf("%s phase %q took %.1f s", time.Now().UTC().Format(time.TimeOnly), name, time.Since(began).Seconds())
		began = time.Now()
	}
}

func (c testCluster) install(r release.Release) {
	c.t.Helper()
	must.NoError(c.t, r.Up(c.t.Context()))
}

// loadCurrent starts to load the images of this tree into the nodes. The returned function waits for that.
func (c testCluster) loadCurrent() func() {
	load := sync.OnceValue(func() error { return c.current.Load(c.t.Context()) })
	go load() // the returned function reports the error
	c.t.Cleanup(func() { _ = load() })
	return func() { must.NoError(c.t, load()) }
}

// upgrade upgrades both charts to this tree, as the upgrade guide describes. The images must be loaded.
func (c testCluster) upgrade() {
	c.t.Helper()
	r := c.current
	must.NoError(c.t, r.Install(c.t.Context(), release.CRDRelease, filepath.Join(r.Root, "charts/crds")))
	must.NoError(c.t, r.Install(c.t.Context(), release.Name, filepath.Join(r.Root, "charts/aether"), "--timeout=10m"))
}

func (c testCluster) kubectl(args ...string) string {
	c.t.Helper()
	return strings.TrimSpace(must.Get(c.current.Cluster.Kubectl(c.t.Context(), "", args...))(c.t))
}

func (c testCluster) apply(namespace, manifest string) {
	c.t.Helper()
	must.Get(c.current.Cluster.Kubectl(c.t.Context(), manifest, "apply", "--server-side", "--namespace="+namespace, "-f", "-"))(c.t)
}

func (c testCluster) await(what string, check func() error) {
	c.t.Helper()
	wait.For(c.t, what, check, wait.Timeout(waitTimeout))
}

// awaitOutput waits until the output of a kubectl command contains text.
func (c testCluster) awaitOutput(text string, args ...string) {
	c.t.Helper()
	c.await("kubectl "+strings.Join(args, " "), func() error {
		out, err := c.current.Cluster.Kubectl(c.t.Context(), "", args...)
		if err != nil {
			return err
		}
		return wait.Expect(strings.Contains(out, text), "got %q, want it to contain %q", out, text)
	})
}

// awaitProgrammed waits until the Gateway web of a namespace is programmed, and returns its IP address.
func (c testCluster) awaitProgrammed(namespace string) string {
	c.t.Helper()
	return c.kubectl("wait", "--namespace="+namespace, "--for=condition=Programmed", "gateway/web", "--timeout="+waitTimeout.String(),
		"--output=jsonpath={.status.addresses[0].value}")
}
