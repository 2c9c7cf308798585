//go:build cluster

package certmanager_test

import (
	"context"
	"os"
	"os/exec"
	"strings"
	"testing"

	"aether.io/aether/test/cluster"
	"aether.io/aether/test/cluster/build"
	"aether.io/aether/test/cluster/image"
	"aether.io/aether/test/cluster/release"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/programs"
)

const solverImage = "aether.test/acmesolver:1"

func TestMain(m *testing.M) {
	cluster.Main()
	os.Exit(m.Run())
}

// acmeCluster is a test cluster with Aether's chart, whose IngressClass has the dialect IngressNginx. Solver pods run
// on its node. cert-manager's controllers and Pebble run on the host, which reaches the Gateway's address.
type acmeCluster struct {
	cluster cluster.Cluster
	pebble  pebble
}

func newACMECluster(t *testing.T) acmeCluster {
	t.Helper()
	repository := must.Get(build.Root("."))(t)
	config := cluster.Config{Root: repository, Dir: must.Get(cluster.NewDir(repository))(t), Nodes: 1, Out: t.Output()}
	c := acmeCluster{cluster: must.Get(cluster.In(config.Dir))(t), pebble: startPebble(t)}
	aether := must.Get(release.New(release.Config{
		Cluster: c.cluster, Root: repository, Programs: programs.Dir(t), Envoy: programs.Envoy(t), Out: t.Output(),
		Probe: must.Get(build.Tool(repository, "probe"))(t), Helm: must.Get(build.Helm(repository).Find(must.Get(build.Cache())(t)))(t),
		// With one proxy, a response shows the state that all later requests meet.
		Args: []string{"--set=ingress.enabled=true,ingress.dialect=IngressNginx,sharedProxy.replicas=1,controller.replicas=1"},
	}))(t)
	t.Cleanup(func() {
		ctx := context.WithoutCancel(t.Context())
		if t.Failed() {
			state, err := c.cluster.Kubectl(ctx, "", "get", "ingresses,certificates,orders,challenges,pods,events", "--all-namespaces", "--output=wide")
			t.Log(aether.State(ctx), state, err)
		}
		must.NoError(t, c.cluster.Down(ctx))
	})
	must.NoError(t, cluster.Up(t.Context(), config))
	must.NoError(t, aether.Up(t.Context()))

	program := installCertManager(t, c.cluster.Kubectl)
	const solver = "/usr/local/bin/acmesolver"
	must.NoError(t, c.cluster.ImportImage(t.Context(), image.Image{
		Name: solverImage, Entrypoint: []string{solver}, User: "65532:65532", Files: map[string]string{solver: program},
	}))
	controllers := exec.Command(program, "-solver-image="+solverImage, "-solver-nameserver="+c.pebble.selfCheckDNS.address, c.cluster.Kubeconfig())
	controllers.Env = []string{} // the self-check would use HTTP_PROXY
	programs.Start(t, controllers)
	return c
}

func (c acmeCluster) kubectl(t *testing.T, args ...string) string {
	t.Helper()
	return strings.TrimSpace(must.Get(c.cluster.Kubectl(t.Context(), "", args...))(t))
}

func (c acmeCluster) apply(t *testing.T, manifest string) {
	t.Helper()
	must.Get(c.cluster.Kubectl(t.Context(), manifest, "apply", "--server-side", "-f", "-"))(t)
}
