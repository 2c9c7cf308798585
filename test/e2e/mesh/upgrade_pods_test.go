//go:build cluster

package mesh_test

import (
	"slices"
	"testing"

	"aether.io/aether/test/framework/traffic"
)

func TestPodsLongAgentsAreReplacedWithoutLoss(t *testing.T) {
	r := newRig(t, managed, strict)
	r.Gateway("edge", "shop.example.com", "server")
	r.Deploy(app{Name: "server", Node: serverNode}, app{Name: "client", Node: clientNode})
	client, address := r.from("client"), r.ServiceAddress("server", "80")
	r.awaitCaller(client, address, r.identity("client"))
	inner := traffic.StartFrom(t, client, address, "server", append(slices.Clone(allKinds), traffic.GRPC)...)
	edge := traffic.Start(t, r.awaitGateway("edge"), "shop.example.com", allKinds...)
	r.progress(inner)

	wait := []string{"wait", "--for=delete", waitFlag}
	for _, pod := range r.componentPods("agent") {
		wait = append(wait, "pod/"+pod)
	}
	r.System("rollout", "restart", "daemonset/aether-agent")
	r.System("rollout", "status", "daemonset/aether-agent", waitFlag)
	r.System(wait...)
	r.progress(inner)
	inner.Stop(t)
	edge.Stop(t)
	r.awaitMeshed("True")
}
