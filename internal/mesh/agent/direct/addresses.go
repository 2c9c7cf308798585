package direct

import (
	"net/netip"
	"slices"

	"aether.io/aether/internal/mesh/agent/dnshistory"
	"aether.io/aether/internal/mesh/capture"
	"aether.io/aether/internal/model/mesh"
)

func hasName(d mesh.Outside, name string) bool { return d.IsName() && d.Matches(name, d.Port) }

func entriesOf(names []string, addresses []netip.Addr) (entries []dnshistory.Entry) {
	for _, name := range names {
		for _, ip := range addresses {
			entries = append(entries, dnshistory.Entry{Resolution: capture.Resolution{Name: name, Address: ip}})
		}
	}
	return entries
}

func (s *Spec) polled() (entries []dnshistory.Entry) {
	for name, addresses := range s.Polled {
		entries = append(entries, entriesOf([]string{name}, addresses)...)
	}
	return entries
}

// elements returns the content of the table for the agent's and the pod's answers. It omits the last ones if they do
// not fit. Idle entries get only the space that the others leave.
func (s *Spec) elements(polled, resolved []dnshistory.Entry) (e capture.DirectElements) {
	recent, idle := dnshistory.SplitIdle(resolved)
	s.fill(&e, polled, recent)
	s.fill(&e, nil, idle)
	return e
}

func (s *Spec) fill(e *capture.DirectElements, polled, resolved []dnshistory.Entry) {
	free := func() int { return capture.MaxDirect - len(e.Names) - len(e.Allowed) }
	for _, one := range resolved {
		needed := one.Open || dnshistory.IsListed(one.Name, s.Listed)
		if needed && free() > 0 {
			e.Names = append(e.Names, one.Resolution)
		}
	}
	if s.Enforced != nil {
		e.Allowed = append(e.Allowed, allowed(s.Enforced.Allow, slices.Concat(polled, resolved), free())...)
	}
}

// allowed returns up to limit addresses and ports that the kernel allows because of the entries.
func allowed(destinations []mesh.Outside, entries []dnshistory.Entry, limit int) (list []netip.AddrPort) {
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

// Resolved returns up to limit addresses that the pod has resolved for some destinations, with their ports. It does
// not wait for I/O.
func (t *Tracker) Resolved(destinations []mesh.Outside, limit int) []netip.AddrPort {
	return allowed(destinations, t.history.List(), limit)
}

// Allows reports whether the kernel allows a port of an address. It does not wait for I/O.
func (t *Tracker) Allows(to netip.AddrPort) bool {
	return t.spec.Load().Enforced.Decide(t.connection(to)).Direct
}

// connection describes a connection whose data is unknown.
func (t *Tracker) connection(to netip.AddrPort) mesh.Connection {
	names := t.history.Names(to.Addr())
	for name, addresses := range t.spec.Load().Polled {
		if slices.Contains(addresses, to.Addr()) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return mesh.Connection{Address: to.Addr(), Port: uint32(to.Port()), Resolved: slices.Compact(names), Sent: mesh.SentUnknown}
}
