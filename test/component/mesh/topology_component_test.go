//go:build component && linux

package mesh_test

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/mesh/plan"
	"aether.io/aether/test/framework/wait"
)

func sortedKeys(counts map[string]int) []string { return slices.Sorted(maps.Keys(counts)) }

func TestServiceFieldsApplyToHTTPAndTCPAndRouteBackends(t *testing.T) {
	t.Parallel()
	r := newRig(t, plan.Config{})
	from := r.pod("web", "front")
	hinted := func(name, onNode, zone string) *meshv1.Endpoint {
		p := r.pod("shop", name)
		p.serve(t, echoPort)
		e := p.endpoint(echoPort)
		e.Node, e.ForZones = onNode, []string{zone}
		return e
	}
	local, near, far := hinted("local", node, "east"), hinted("near", "node-2", "east"), hinted("far", "node-3", "west")
	web, tcp, parent := r.service("web", isHTTP), r.service("tcp", isTCP), r.service("parent", isHTTP)
	r.setRoutes(parent, []string{"tcp"}, envoy.CallerRoutes{Routes: []route.Route{
		{Name: "all", Path: route.PathMatch{Value: "/"}, Backends: []route.Backend{{Cluster: "shop/tcp/80", Weight: 1}}},
	}})
	expect := func(step string, want ...string) {
		t.Helper()
		r.setEndpoints(web, local, near, far)
		r.setEndpoints(tcp, local, near, far)
		r.sync()
		for _, s := range []service{web, tcp, parent} {
			wait.For(t, "the topology applies", func() error {
				if got := sortedKeys(from.spread(t, s.address, 12)); !slices.Equal(got, want) {
					return fmt.Errorf("%s: Service %s reaches %v, want %v", step, s.GetName(), got, want)
				}
				return nil
			})
		}
	}

	expect("the node has no zone", "far", "local", "near")
	r.put(plan.Registry, node, &meshv1.Topology{Zone: "east"})
	expect("zone hints", "local", "near")
	for _, e := range []*meshv1.Endpoint{local, near, far} {
		e.ForNodes = []string{e.GetNode()}
	}
	expect("node hints", "local")
	local.Ready = false
	expect("the node has no ready endpoint", "near")
	local.Terminating, web.NodeLocal, tcp.NodeLocal = true, true, true
	expect("internalTrafficPolicy Local", "local")
}
