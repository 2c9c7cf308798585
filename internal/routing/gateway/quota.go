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
