package mesh

import (
	"cmp"
	"net/netip"
	"reflect"
	"slices"

	"aether.io/aether/internal/model/mesh"
)

// EgressMode is the effect of a pod's EgressPolicies on the destinations that they do not list.
type EgressMode string

// Values of EgressMode. They are persisted.
const (
	EgressEnforced EgressMode = "Enforce"
	EgressAudited  EgressMode = "Audit"  // only in the state that 0.3.0 has stored
	EgressLifted   EgressMode = "Lifted" // no enforced policy is left, and the listeners serve only their open connections
)

// egressBaseSize is the memory of the listeners without destinations, as a number of grants.
const egressBaseSize = 10

// Egress holds the outside destinations of a pod. It is immutable. A pod without it has no egress listeners.
type Egress struct {
	Mode  EgressMode     `json:"mode"`
	Allow []mesh.Outside `json:"allow,omitempty"`
	// Former holds earlier destinations whose connections may stay, oldest first. They admit no new connection.
	Former []mesh.Outside `json:"former,omitempty"`
	// Audits identifies the filter chains in which 0.3.0 has proxied audited connections. They admit no new connection.
	Audits []string `json:"audits,omitempty"`
	// Audit is the member of Audits that 0.3.0 used for new connections.
	Audit string `json:"audit,omitempty"`
	// Addresses holds the recent addresses of the Names, sorted.
	Addresses map[string][]netip.Addr `json:"addresses,omitempty"`
	// Pooled holds addresses that the kernel allows since the last change of policies. An older HTTP connection to one
	// of them still passes Envoy, which must not deny its requests. Port 0 stands for all ports.
	Pooled []netip.AddrPort `json:"pooled,omitempty"`
}

// IsEnforced reports whether the pod may reach only the listed destinations.
func (e *Egress) IsEnforced() bool { return e != nil && e.Mode == EgressEnforced }

// Next returns the state after a change of the enforced policies. It returns e itself if nothing changes.
func (e *Egress) Next(enforced *mesh.Egress) *Egress {
	old := cmp.Or(e, &Egress{})
	next := &Egress{Audits: old.Audits, Addresses: old.Addresses}
	switch {
	case enforced != nil:
		next.Mode, next.Allow = EgressEnforced, enforced.Allow
		if !e.IsEnforced() {
			next.Audits = nil
		}
	case e == nil:
		return nil
	default:
		next.Mode, next.Allow = EgressLifted, []mesh.Outside{{Host: "0.0.0.0/0"}, {Host: "::/0"}}
	}
	if slices.Equal(next.Allow, old.Allow) {
		next.Pooled = old.Pooled
	}
	for _, d := range slices.Concat(old.Former, old.Allow) {
		allowed := enforced == nil || slices.ContainsFunc(next.Allow, func(wider mesh.Outside) bool { return covers(wider, d) })
		if allowed && !d.ByAddress && !slices.Contains(next.Allow, d) {
			next.Former = append(next.Former, d)
		}
	}
	if next.Former = next.Former[max(0, len(next.Former)-mesh.MaxOutside):]; reflect.DeepEqual(next, e) {
		return e
	}
	return next
}

// covers reports whether wider includes all of d.
func covers(wider, d mesh.Outside) bool {
	if r, is := d.Range(); is {
		w, _ := wider.Range()
		return wider.Matches(r.Addr().String(), d.Port) && w.IsValid() && w.Bits() <= r.Bits()
	}
	return wider.Matches(d.Host, d.Port)
}

// Names returns the hostnames whose addresses Envoy needs, because a connection to them may carry no name.
func (e *Egress) Names() []string {
	return e.exactNames(func(d mesh.Outside) bool { return !d.ByAddress && !mesh.IsWebPort(d.Port) })
}

// PolledNames returns the hostnames whose addresses Envoy or the kernel needs.
func (e *Egress) PolledNames() []string {
	return e.exactNames(func(d mesh.Outside) bool { return d.ByAddress || !mesh.IsWebPort(d.Port) })
}

func (e *Egress) exactNames(include func(mesh.Outside) bool) (names []string) {
	for _, d := range cmp.Or(e, &Egress{}).Allow {
		if d.IsExactName() && include(d) {
			names = append(names, d.Host)
		}
	}
	return slices.Compact(names)
}

// ByAddress returns the destinations on which only the kernel can decide.
func (e *Egress) ByAddress() []mesh.Outside {
	return slices.DeleteFunc(slices.Clone(e.Allow), func(d mesh.Outside) bool { return !d.ByAddress })
}

// WithPooled returns e with another Pooled. It returns e itself if that is the same.
func (e *Egress) WithPooled(pooled []netip.AddrPort) *Egress {
	if slices.Equal(pooled, e.Pooled) {
		return e
	}
	next := *e
	next.Pooled = pooled
	return &next
}

// WithAddresses returns e with other Addresses. It returns e itself if they are the same.
func (e *Egress) WithAddresses(addresses map[string][]netip.Addr) *Egress {
	if len(addresses)+len(e.Addresses) == 0 || reflect.DeepEqual(addresses, e.Addresses) {
		return e
	}
	next := *e
	next.Addresses = addresses
	return &next
}

// chainCount returns the number of filter chains of a destination in a pod with one IP family.
func chainCount(d mesh.Outside) int {
	if d.ByAddress {
		return 0
	}
	n := 1
	if d.IsName() {
		n = 2
	}
	if d.Port == 0 { // on both listeners
		n *= 2
	}
	return n
}

// Limit returns a state that needs at most the memory of n grants, and its size. It first omits former destinations,
// and then allowed ones. The listeners stay in any case, because the pod would otherwise reach everything.
func (e *Egress) Limit(n int) (limited *Egress, size int) {
	next := *e
	size = egressBaseSize + 2*len(e.Audits)
	fitting := func(list []mesh.Outside) []mesh.Outside {
		for i, d := range list {
			if size+chainCount(d) > n {
				return list[:i]
			}
			size += chainCount(d)
		}
		return list
	}
	next.Allow = fitting(e.Allow)
	if len(next.Allow) < len(e.Allow) {
		next.Pooled = nil
	}
	next.Former = fitting(e.Former)
	return &next, size
}
