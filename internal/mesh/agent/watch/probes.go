package watch

import (
	"net/netip"
	"slices"

	"aether.io/aether/internal/mesh/capture"
	"aether.io/aether/internal/mesh/sockdiag"
)

// Probes recognizes the connections that a strict pod accepts as the kubelet's.
type Probes struct {
	sources []netip.Addr
	ports   []uint16
	guard   *capture.Guard
}

// ProbesOf returns the Probes of a pod.
func (n Node) ProbesOf(t Target) (Probes, error) {
	sources, err := n.ProbeSources(t.Sandbox)
	return Probes{sources: sources, ports: t.ProbePorts, guard: n.Guard}, err
}

func (p Probes) matches(source netip.Addr, port uint16) bool {
	return slices.Contains(p.ports, port) && slices.Contains(p.sources, source)
}

func (p Probes) isNew(source netip.Addr, port uint16, ttl uint8) bool {
	return p.matches(source, port) && ttl > capture.RelayedTTL
}

// IsOpen reports whether an open connection is a probe.
func (p Probes) IsOpen(c sockdiag.Connection) bool {
	return p.matches(c.Remote.Addr(), c.Local.Port()) && !p.guard.IsRelayed(c.Remote, c.Local)
}
