package testbed

import (
	"fmt"

	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/routing"
	"aether.io/aether/test/framework/controlplane"
	"aether.io/aether/test/framework/must"
)

// meshGateway is the Gateway for backends in the mesh, which standalone mode lacks.
type meshGateway struct {
	gateway
	cluster *cluster
	graph   *routing.Graph
	running *proxyPod
}

func (g *meshGateway) start() {
	g.graph = must.Get(routing.New(routing.Config{
		ControllerName: controllerName, ReleaseNamespace: controlplane.Namespace, Address: g.proxy.IP.String(),
		AccessLogPath: "/dev/stdout", Mesh: true, TrustDomain: controlplane.TrustDomain,
	}))(g.t)
	g.publish()
	g.run()
}

func (g *meshGateway) run() {
	g.running = g.cluster.newProxyPod(g.name, g.proxy)
	g.running.run("aether-proxy", svid.SharedProxyAccount, "--scope=shared", "--proxy-id="+g.running.name,
		"--drain-timeout="+envoyDrainSeconds+"s", "--drain-delay=1ms") // there is no load balancer to wait for
	g.cluster.awaitApplied()
}

func (g *meshGateway) publish() {
	manifests := []string{g.manifests(), `{kind: Namespace, metadata: {name: ` + namespace + `, labels: {aether.io/managed: "true"}}}`}
	n := g.cluster.backendNode
	for _, pod := range n.pods {
		manifests = append(manifests, fmt.Sprintf(`{kind: Pod, metadata: {namespace: %s, name: %s, uid: %[2]s}, spec: {serviceAccountName: %[2]s, nodeName: %s},
  status: {podIPs: [{ip: %s}], conditions: [{type: %s, status: "True"}]}}`, namespace, podName(pod.IP), n.name, pod.IP, mesh.Condition))
	}
	deltas := g.graph.Apply(controlplane.Changes(g.t, manifests...)).Resources
	g.cluster.plane.Cache.Publish(map[scope.Scope]resource.Delta{scope.SharedPool(): deltas[scope.SharedPool()]}, resource.Watermark{})
}

func (g *meshGateway) configure() {
	g.publish()
	g.cluster.awaitApplied()
}

func (g *meshGateway) drain(exit bool) { g.running.drain(exit) }

func (g *meshGateway) restore() {
	g.running.stop()
	g.run()
}
