package provision

import (
	"cmp"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"aether.io/aether/internal/routing/infra"
	"aether.io/aether/internal/routing/key"
)

// allocations maps each Service to its Gateway ports and their internal ports. A Service is missing if
// there were not enough free ports.
type allocations map[key.Name]map[uint32]uint32

// allocate assigns internal ports to every desired Service, and to old Services that are being
// migrated from. Services of the shared proxies draw from one pool. Each dedicated Service has its own
// pool with the same range.
func (p *planner) allocate(now, before map[key.Name]slot) allocations {
	out := allocations{}
	shared := pool{taken: map[uint32]bool{}, last: p.Last, host: p.HostPortGateway}
	var list []slot
	for _, gw := range p.Wanted {
		for _, s := range []slot{now[gw.Gateway], before[gw.Gateway]} {
			if gw.Keep || s.at == (key.Name{}) || s.at == before[gw.Gateway].at && s.ours() == nil {
				continue
			}
			if !s.dedicated {
				list = append(list, s)
				continue
			}
			alone := pool{taken: map[uint32]bool{}}
			alone.restore([]slot{s})
			alone.assign(s, out)
		}
	}
	p.reserve(&shared)
	shared.restore(list)
	if shared.last == 0 { // after a restart, continue from the highest port in use
		for in := range shared.taken {
			shared.last = max(shared.last, in)
		}
	}
	for _, s := range list {
		shared.assign(s, out)
	}
	p.plan.Last = shared.last
	return out
}

// reserve marks the ports of frozen shared Gateways as taken.
func (p *planner) reserve(shared *pool) {
	for at, s := range p.services {
		if at.Namespace != p.Namespace || !p.isFrozen(s) {
			continue
		}
		for _, in := range infra.Ports(s) {
			shared.taken[in] = true
		}
	}
}

// isFrozen reports whether a Service belongs to a Gateway whose infrastructure must not change.
func (p *planner) isFrozen(s *corev1.Service) bool {
	return slices.ContainsFunc(p.Wanted, func(f infra.Spec) bool { return f.Keep && infra.ManagedFor(s, f.Gateway) })
}

// pool allocates the internal ports of one set of proxies.
type pool struct {
	existing map[key.Name]map[uint32]uint32 // current allocations, by Service and Gateway port
	taken    map[uint32]bool
	last     uint32   // most recently allocated port, or 0
	host     key.Name // the Gateway that has the host ports, if any
}

// next returns a free port, or false if there is none. It allocates round-robin, because a load
// balancer or node may still send the previous Gateway's traffic to a port that was just freed.
func (a *pool) next() (uint32, bool) {
	const all = infra.LastPort - infra.FirstPort + 1
	for range all {
		if a.last++; a.last < infra.FirstPort || a.last > infra.LastPort {
			a.last = infra.FirstPort
		}
		if !a.taken[a.last] {
			return a.last, true
		}
	}
	return 0, false
}

// restore reads existing allocations from the Services. If two use the same internal port, the older
// one keeps it.
func (a *pool) restore(list []slot) {
	a.existing = map[key.Name]map[uint32]uint32{}
	list = slices.DeleteFunc(slices.Clone(list), func(s slot) bool { return s.ours() == nil })
	slices.SortFunc(list, func(x, y slot) int {
		return cmp.Or(x.existing.CreationTimestamp.Compare(y.existing.CreationTimestamp.Time), x.Gateway.Compare(y.Gateway))
	})
	for _, s := range list {
		a.existing[s.at] = map[uint32]uint32{}
		ports, wanted := infra.Ports(s.existing), s.PortNumbers()
		for _, p := range slices.Sorted(maps.Keys(ports)) {
			if slices.Contains(wanted, p) && ports[p] >= infra.FirstPort && !a.taken[ports[p]] {
				a.taken[ports[p]] = true
				a.existing[s.at][p] = ports[p]
			}
		}
	}
}

// assign adds a Service's port mapping to out, allocating internal ports as needed.
func (a *pool) assign(s slot, out allocations) {
	mapped := map[uint32]uint32{}
	for _, p := range s.PortNumbers() {
		if in := infra.HostPortTarget(p); in != 0 && s.Gateway == a.host && !a.taken[in] {
			mapped[p] = in
			continue
		}
		if kept, has := a.existing[s.at][p]; has {
			mapped[p] = kept
			continue
		}
		in, free := a.next()
		if !free {
			return
		}
		a.taken[in] = true
		mapped[p] = in
	}
	out[s.at] = mapped
}
