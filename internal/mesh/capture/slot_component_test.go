//go:build component && linux

package capture

import (
	"fmt"
	"testing"

	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/test/framework/must"
)

func TestTheSlotSelectsTheEnvoyForNewConnections(t *testing.T) {
	p, peer, service := newPod(t), newPod(t), services(1, 80)
	const next mesh.Slot = 2
	go serve(p.Listen(t, loopback(next.Port(mesh.HTTPPort)).String()), "next-http")
	go serve(p.Listen(t, fmt.Sprint(":", next.Port(mesh.InboundPort))), "next-inbound")
	rules := Rules{Destinations: destinations(service, nil, nil), Strict: true}
	must.NoError(t, p.table.Apply(rules))
	outbound, inbound := p.client().expect(t, service[0], "http"), peer.client().expect(t, p.port(mesh.InboundPort), "inbound")

	rules.Slot = next
	successor := p.restart(t)
	must.NoError(t, successor.Apply(rules))
	must.NoError(t, successor.Verify(rules))
	nextOutbound := p.client().expect(t, service[0], "next-http")
	nextInbound := peer.client().expect(t, p.port(mesh.InboundPort), "next-inbound")
	p.client().expect(t, p.port(mesh.InboundPort), "next-inbound")
	p.client().expect(t, loopback(next.Port(mesh.HTTPPort)), refused)
	peer.client().expect(t, p.port(next.Port(mesh.InboundPort)), refused)
	expectAlive(t, outbound, inbound)

	rules.Slot = 0
	must.NoError(t, p.restart(t).Apply(rules))
	p.client().expect(t, service[0], "http")
	peer.client().expect(t, p.port(mesh.InboundPort), "inbound")
	expectAlive(t, outbound, inbound, nextOutbound, nextInbound)
}
