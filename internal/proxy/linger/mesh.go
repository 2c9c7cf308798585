package linger

import (
	"context"
	"slices"
	"time"

	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/proxy/envoyadmin"
)

// ageInterval lets two searches find a connection before Envoy drains it for its age.
const ageInterval = hcm.DefaultClientAge * 2 / 5

// applicationPorts returns the ports on which a node's Envoy gets the requests of applications, in any slot.
func applicationPorts() []uint16 {
	return inAllSlots(mesh.HTTPPort, mesh.EgressWebPort, mesh.EgressPort)
}

// meshPorts returns all ports of a node's Envoy that can carry HTTP.
func meshPorts() []uint16 { return append(applicationPorts(), inAllSlots(mesh.InboundPort)...) }

func inAllSlots(bases ...uint16) (ports []uint16) {
	for slot := range mesh.Slots {
		for _, base := range bases {
			ports = append(ports, slot.Port(base))
		}
	}
	return ports
}

// holdOld holds the connections of applications that the previous call has found too. The first call holds all,
// because Envoy may be older than this process.
func (c *Closer) holdOld(ctx context.Context) (again time.Time) {
	again = time.Now().Add(ageInterval)
	sockets, err := c.envoy.Accepted(ctx, applicationPorts())
	if err != nil {
		c.report(ctx, err)
		return time.Now().Add(searchPeriod)
	}
	before := c.seen
	c.seen = map[uint64]bool{}
	for i := range sockets {
		c.seen[sockets[i].Cookie] = true
	}
	old := slices.DeleteFunc(sockets, func(s envoyadmin.Socket) bool { return before != nil && !before[s.Cookie] })
	err = c.hold(ctx, old, terms{until: again.Add(ageInterval)})
	c.report(ctx, err)
	return again
}
