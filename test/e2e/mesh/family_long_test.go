//go:build cluster && long

package mesh_test

import (
	"context"
	"errors"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"aether.io/aether/test/cluster"
	"aether.io/aether/test/cluster/build"
	"aether.io/aether/test/cluster/network"
	"aether.io/aether/test/cluster/release"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/pods"
)

// The route sends requests for the Service "parent", which has no endpoints, to the server.
const familyObjects = `
apiVersion: v1
kind: Service
metadata: {name: parent}
spec: {ipFamilyPolicy: PreferDualStack, ports: [{name: http, port: 80}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: parent}
spec: {parentRefs: [{group: "", kind: Service, name: parent}], rules: [{backendRefs: [{name: server, port: 80}]}]}
---
apiVersion: config.aether.io/v1
kind: GatewayParameters
metadata: {name: edge}
spec: {service: {type: ClusterIP}}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: edge}
spec:
  gatewayClassName: coxswain
  infrastructure: {parametersRef: {group: config.aether.io, kind: GatewayParameters, name: edge}}
  listeners: [{name: http, port: 80, protocol: HTTP}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: edge}
spec: {parentRefs: [{name: edge}], rules: [{backendRefs: [{name: server, port: 80}]}]}
`

func TestLongMeshOnEachIPFamily(t *testing.T) {
	for name, families := range map[string][]network.Family{"dual": {network.IPv4, network.IPv6}, "ipv6": {network.IPv6}} {
		t.Run(name, func(t *testing.T) {
			r := rig{pods.In(t, newFamilyCluster(t, families), "shop")}
			outside := rig{pods.In(t, r.Release, "outside")}
			for _, n := range []rig{r, outside} {
				n.Kubectl("create", "namespace", n.Namespace)
			}
			r.System("rollout", "status", "daemonset/aether-agent", waitFlag)
			outside.Deploy(app{Name: "client", Node: clientNode})
			r.Deploy(app{Name: "early", Node: clientNode}) // the agent finds this pod by its addresses
			r.label(managed, strict)
			r.awaitMeshed("True")
			r.Deploy(app{Name: "client", Node: clientNode}, app{Name: "server", Node: serverNode}) // ready only if probes pass
			r.awaitMeshed("True")
			r.Kubectl("patch", "service", "server", `--patch={"spec": {"ipFamilyPolicy": "PreferDualStack"}}`)
			r.Apply(familyObjects)

			clusterIPs := func(service string) []string {
				return strings.Fields(r.Kubectl("get", "service", service, "--output=jsonpath={.spec.clusterIPs[*]}"))
			}
			services, parents, podIPs := clusterIPs("server"), clusterIPs("parent"), strings.Fields(r.PodField("server", ".status.podIPs[*].ip"))
			if n := len(families); len(services) != n || len(parents) != n || len(podIPs) != n {
				t.Fatalf("want %d addresses each: Services %v and %v, pod %v", n, services, parents, podIPs)
			}
			for i := range families {
				strictMesh{r, outside}.checkFamily(services[i], parents[i], podIPs[i])
			}
			r.awaitCaller(outside.from("client"), r.Address("edge"), "spiffe://cluster.local/ns/aether-system/sa/coxswain-shared-proxy")
		})
	}
}

// checkFamily calls the server at its addresses of one IP family.
func (m strictMesh) checkFamily(service, parent, pod string) {
	for _, name := range []string{"client", "early"} {
		dial := m.from(name)
		for _, address := range []string{net.JoinHostPort(service, "80"), net.JoinHostPort(parent, "80"), net.JoinHostPort(pod, "8080")} {
			m.awaitCaller(dial, address, m.identity(name))
		}
		for _, address := range []string{net.JoinHostPort(service, "90"), net.JoinHostPort(pod, "9090")} {
			m.open(dial, address).check(m, "hello")
		}
	}
	conn, err := m.outside.from("client")(m.Context(), "tcp", net.JoinHostPort(pod, "9090"))
	if err == nil {
		_ = conn.Close()
	}
	if !errors.Is(err, syscall.ECONNREFUSED) {
		m.Errorf("a plaintext connection to %s: got %v, want a refusal", pod, err)
	}
}

// newFamilyCluster starts a two-node cluster with the mesh, which is removed when the test ends.
func newFamilyCluster(t *testing.T, families []network.Family) release.Release {
	t.Helper()
	root, err := build.Root(".")
	must.NoError(t, err)
	cache, err := build.Cache()
	must.NoError(t, err)
	helm, err := build.Helm(root).Find(cache)
	must.NoError(t, err)
	probe, err := build.Tool(root, "probe")
	must.NoError(t, err)
	config := cluster.Config{Root: root, Dir: must.Get(cluster.NewDir(root))(t), Nodes: 2, Families: families, Out: t.Output()}
	c, err := cluster.In(config.Dir)
	must.NoError(t, err)
	rel, err := release.New(release.Config{
		Cluster: c, Root: root, Programs: filepath.Join(root, "bin"), Probe: probe, Helm: helm,
		Envoy: os.Getenv("AETHER_ENVOY"), Mesh: true, Out: t.Output(),
	})
	must.NoError(t, err)
	t.Cleanup(func() {
		ctx := context.WithoutCancel(t.Context())
		if t.Failed() {
			t.Log(rel.State(ctx), rel.StateIn(ctx, "shop"))
		}
		must.NoError(t, c.Down(ctx))
	})
	must.NoError(t, cluster.Up(t.Context(), config))
	must.NoError(t, rel.Up(t.Context()))
	return rel
}
