package gateway

import (
	"slices"

	"aether.io/aether/internal/routing/condition"
)

// WithoutListeners returns a copy of g that rejects the listeners over the quota of the shared proxies.
// denied is keyed by index in Sections. Those listeners still take precedence in conflicts, so that a
// quota never hands a hostname to another namespace.
func (g Gateway) WithoutListeners(denied map[int]condition.Problem) Gateway {
	list := slices.Clone(g.Sections)
	for i, why := range denied {
		list[i].Rejected = why
	}
	if !slices.ContainsFunc(list, Section.Accepted) {
		if !g.DesiredScope.IsZero() && !g.DesiredScope.IsSharedPool() {
			// Rejecting the Gateway would stop its migration to dedicated proxies, which have no quota.
			g.Placements = slices.DeleteFunc(slices.Clone(g.Placements), Placement.isShared)
			return g
		}
		if g.Rejected.IsZero() {
			g.Rejected = noValidListener()
		}
	}
	markOverlaps(list)
	markOverLimit(list)
	g.Sections = list
	g.Infrastructure.Ports, g.Infrastructure.UDPPorts = g.exposed()
	return g
}

// ChainCopies returns how often the parameters repeat a listener's filter chain, with its TLS contexts.
func (g Gateway) ChainCopies(s Section) int {
	n := 1 + len(g.HostsWithin(s))
	if !s.Layer4() && len(g.Clients.HTTP.Proxies.CIDRs) > 0 {
		n *= 2
	}
	if s.Secure && g.Clients.HTTP3 {
		n *= 2
	}
	return n
}

// ChainWeight estimates the Envoy memory of one copy, in plain filter chains. Such a chain takes about 124 KiB,
// a logged header 22 KiB, and a trusted range 0.7 KiB.
func (g Gateway) ChainWeight(s Section) int {
	if s.Layer4() {
		return 1
	}
	http := g.Clients.HTTP
	return 1 + (len(http.Logged.Request)+len(http.Logged.Response))/6 + len(http.Proxies.CIDRs)/128
}
