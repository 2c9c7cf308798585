package direct

import (
	"net/netip"
	"slices"

	"aether.io/aether/internal/mesh/capture"
	"aether.io/aether/internal/model/mesh"
)

func hasName(d mesh.Outside, name string) bool { return d.IsName() && d.Matches(name, d.Port) }

// lists reports whether a policy of the pod has a name.
func (s *Spec) lists(name string) bool {
	return slices.ContainsFunc(s.Listed.Allow, func(d mesh.Outside) bool { return hasName(d, name) })
}

func (s *Spec) polled() (entries []entry) {
	for name, addresses := range s.Polled {
		for _, ip := range addresses {
			entries = append(entries, entry{Resolution: capture.Resolution{Name: name, Address: ip}})
		}
	}
	return entries
}

// elements returns the content of the table for the agent's and the pod's answers. It omits the last ones if they do
// not fit.
func (s *Spec) elements(polled, resolved []entry) (e capture.DirectElements) {
	for _, one := range resolved {
		if one.open || s.lists(one.Name) {
			e.Names = append(e.Names, one.Resolution)
		}
	}
	if s.Enforced != nil {
		e.Allowed = allowed(s.Enforced.Allow, slices.Concat(polled, resolved), capture.MaxDirect-len(e.Names))
	}
	return e
}

// allowed returns up to limit addresses and ports that the kernel allows because of the entries.
func allowed(destinations []mesh.Outside, entries []entry, limit int) (list []netip.AddrPort) {
	for _, e := range entries {
		for _, d := range destinations {
			if !hasName(d, e.Name) {
				continue
			}
			for _, port := range d.DirectPorts() {
				list = append(list, netip.AddrPortFrom(e.Address, port))
			}
		}
		if len(list) >= limit {
			return list[:limit]
		}
	}
	return list
}

// Resolved returns up to limit addresses that the pod has recently used for some destinations, with their ports. It does
// not wait for I/O.
func (t *Tracker) Resolved(destinations []mesh.Outside, limit int) []netip.AddrPort {
	return allowed(destinations, t.history.list(), limit)
}

// Allows reports whether the kernel allows a port of an address. It does not wait for I/O.
func (t *Tracker) Allows(to netip.AddrPort) bool {
	return t.spec.Load().Enforced.Decide(t.connection(to)).Direct
}

// connection describes a connection whose data is unknown.
func (t *Tracker) connection(to netip.AddrPort) mesh.Connection {
	names := t.history.names(to.Addr())
	for name, addresses := range t.spec.Load().Polled {
		if slices.Contains(addresses, to.Addr()) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return mesh.Connection{Address: to.Addr(), Port: uint32(to.Port()), Resolved: slices.Compact(names), Sent: mesh.SentUnknown}
}
