//go:build component && linux

package capture

import (
	"fmt"
	"net/netip"
	"testing"

	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/test/framework/must"
)

func TestEgressRulesAtTheBoundary(t *testing.T) {
	for i, name := range []string{"with the pod's own sets", "with shared sets"} {
		t.Run(name, func(t *testing.T) {
			p, bare, service, at := newPod(t), newPod(t), newPod(t), netip.AddrPortFrom
			p.addIPv6(t, fmt.Sprintf("fd00::b%d:1", i))
			bare6, service6 := bare.addIPv6(t, fmt.Sprintf("fd00::b%d:2", i)), service.addIPv6(t, fmt.Sprintf("fd00::b%d:3", i))
			go serve(p.Listen(t, fmt.Sprint(":", mesh.EgressWebPort)), "web")
			sets := mesh.Sets{Cluster: []netip.Addr{service.IP, service6}, ClusterPods: []netip.Addr{bare.IP, bare6}}
			rules := Rules{Destinations: NewDestinations(sets), IPv6: true, Egress: EgressCaptured}
			if i > 0 {
				rules.Shared = newShared(t, sets)
			}
			c, both := p.client(), Boundary{AllPods: true, OutsideServices: ports(service.port(80), at(service6, 80))}
			for _, step := range []struct {
				boundary      Boundary
				bare, service string
			}{{Boundary{}, "web", "app"}, {both, "app", "web"}, {Boundary{}, "web", "app"}, {both, "app", "web"}} {
				rules.Boundary = step.boundary
				must.NoError(t, p.table.Apply(rules))
				must.NoError(t, p.restart(t).Verify(rules))
				for to, want := range map[netip.AddrPort]string{
					bare.port(80): step.bare, at(bare6, 80): step.bare, service.port(80): step.service, at(service6, 80): step.service, service.port(5432): "app",
				} {
					c.expect(t, to, want)
				}
			}
		})
	}
}
