//go:build component && linux

package capture

import (
	"errors"
	"fmt"
	"testing"

	"golang.org/x/sys/unix"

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

// An Envoy that is killed resets its connections. Their entries in connection tracking still name its port.
func TestThePortOfAResetConnectionReachesTheNextEnvoy(t *testing.T) {
	p, service := newPod(t), services(1, 80)
	const killed, next mesh.Slot = 1, 2
	dying := p.Listen(t, loopback(killed.Port(mesh.HTTPPort)).String())
	go serve(p.Listen(t, loopback(next.Port(mesh.HTTPPort)).String()), "next-http")
	rules := Rules{Destinations: destinations(service, nil, nil), Slot: killed}
	must.NoError(t, p.table.Apply(rules))
	conn := must.Get(p.DialContext(t.Context(), "tcp", service[0].String()))(t)
	must.NoError(t, dying.Close()) // resets the connection, which was never accepted
	if _, err := conn.Read(make([]byte, 1)); !errors.Is(err, unix.ECONNRESET) {
		t.Fatalf("got %v, want a reset", err)
	}
	must.NoError(t, conn.Close())

	rules.Slot = next
	must.NoError(t, p.restart(t).Apply(rules))
	samePort := p.client()
	samePort.dialer.LocalAddr = conn.LocalAddr()
	samePort.expect(t, service[0], "next-http")
}
