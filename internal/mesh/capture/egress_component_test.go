//go:build component && linux

package capture

import (
	"fmt"
	"net"
	"net/netip"
	"testing"

	"golang.org/x/sys/unix"

	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/test/framework/must"
	testnet "aether.io/aether/test/framework/netns"
)

func TestEgressRules(t *testing.T) {
	for i, name := range []string{"with the pod's own sets", "with shared sets"} {
		t.Run(name, func(t *testing.T) {
			p, meshed, inside, outside := newPod(t), newPod(t), newPod(t), newPod(t)
			at, slot := netip.AddrPortFrom, mesh.Slot(i)
			p.addIPv6(t, fmt.Sprintf("fd00::%d:1", i+1))
			inside6, outside6 := inside.addIPv6(t, fmt.Sprintf("fd00::%d:2", i+1)), outside.addIPv6(t, fmt.Sprintf("fd00::%d:3", i+1))
			go serve(p.Listen(t, fmt.Sprint(":", slot.Port(mesh.EgressWebPort))), "web")
			go serve(p.Listen(t, fmt.Sprint(":", slot.Port(mesh.EgressPort))), "egress")
			cache := netip.AddrFrom4([4]byte{169, 254, 20, byte(10 + i)}) // an address of the test's own namespace
			testnet.AddLocalAddress(t, cache)
			l := must.OrPanic(new(net.ListenConfig).Listen(t.Context(), "tcp", at(cache, dnsPort).String()))
			defer l.Close()
			go serve(l, "dns")
			sets := mesh.Sets{Refused: ports(meshed.port(80)), Cluster: []netip.Addr{meshed.IP, inside.IP, inside6}}
			rules := Rules{Destinations: NewDestinations(sets), IPv6: true, Slot: slot}
			if i > 0 {
				rules.Shared = newShared(t, sets)
			}
			c := p.client()
			older := c.expect(t, outside.port(80), "app")
			for _, step := range []struct {
				egress     Egress
				web, other string
			}{{EgressCaptured, "web", "egress"}, {EgressRefused, refused, refused}, {EgressOpen, "app", "app"}} {
				rules.Egress = step.egress
				must.NoError(t, p.table.Apply(rules))
				must.NoError(t, p.restart(t).Verify(rules))
				for to, want := range map[netip.AddrPort]string{
					outside.port(80): step.web, at(outside6, 80): step.web, outside.port(5432): step.other, at(outside6, 5432): step.other,
					inside.port(80): "app", at(inside6, 80): "app", p.port(80): "app", meshed.port(80): refused, at(cache, dnsPort): "dns",
				} {
					c.expect(t, to, want)
				}
				if step.egress != EgressOpen {
					c.expect(t, outside.port(dnsPort), step.other)
					c.expect(t, at(cache, 80), step.web)
				}
				c.withOption(unix.SO_MARK, mesh.SocketMark).expect(t, outside.port(80), "app")
				expectAlive(t, older)
			}
		})
	}
}
