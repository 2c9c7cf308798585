package mesh

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"net/netip"
	"reflect"
	"slices"
	"strings"

	"aether.io/aether/internal/model/mesh"
)

// EgressMode is the effect of a pod's EgressPolicies on the destinations that they do not list.
type EgressMode string

// Values of EgressMode. They are persisted.
const (
	EgressEnforced EgressMode = "Enforce"
	EgressAudited  EgressMode = "Audit"
	EgressLifted   EgressMode = "Lifted" // no policy is left, and the listeners serve only their open connections
)

const (
	maxAudits = 4
	// egressBaseSize is the memory of the listeners without destinations, as a number of grants.
	egressBaseSize = 10
)

// Egress holds the outside destinations of a pod. It is immutable. A pod without it has no egress listeners.
type Egress struct {
	Mode  EgressMode     `json:"mode"`
	Allow []mesh.Outside `json:"allow,omitempty"`
	// Former holds earlier destinations whose connections may stay, oldest first. They admit no new connection.
	Former []mesh.Outside `json:"former,omitempty"`
	// Audits identifies the lists that were audited. Each has a filter chain for the connections that it would
	// deny, so that enforcing a list ends those, and none that a later list allows.
	Audits []string `json:"audits,omitempty"`
	// Audit is the member of Audits for new connections. If it is empty, they use a chain that always stays.
	Audit string `json:"audit,omitempty"`
	// Addresses holds the recent addresses of the Names, sorted.
	Addresses map[string][]netip.Addr `json:"addresses,omitempty"`
}

// IsEnforced reports whether the pod may reach only the listed destinations.
func (e *Egress) IsEnforced() bool { return e != nil && e.Mode == EgressEnforced }

// IsActive reports whether a policy selects the pod.
func (e *Egress) IsActive() bool { return e != nil && e.Mode != EgressLifted }

// Next returns the state after a change of policies. It returns e itself if nothing changes. Policies only add
// destinations, so an audit finds nothing while any is enforced.
func (e *Egress) Next(enforced, audit *mesh.Egress) *Egress {
	old := cmp.Or(e, &Egress{})
	next := &Egress{Audits: old.Audits, Addresses: old.Addresses}
	switch {
	case enforced != nil:
		next.Mode, next.Allow = EgressEnforced, enforced.Allow
		if i := slices.Index(old.Audits, auditID(next.Allow)); i >= 0 {
			next.Audits = slices.Concat(old.Audits[:i], old.Audits[i+1:])
		}
	case audit != nil:
		next.Mode, next.Allow = EgressAudited, audit.Allow
		if id := auditID(next.Allow); slices.Contains(old.Audits, id) {
			next.Audit = id
		} else if len(old.Audits) < maxAudits {
			next.Audit, next.Audits = id, append(slices.Clip(old.Audits), id)
		}
	case e == nil:
		return nil
	default:
		next.Mode, next.Allow = EgressLifted, []mesh.Outside{{Host: "0.0.0.0/0"}, {Host: "::/0"}}
	}
	for _, d := range slices.Concat(old.Former, old.Allow) {
		allowed := enforced == nil || slices.ContainsFunc(next.Allow, func(wider mesh.Outside) bool { return covers(wider, d) })
		if allowed && !slices.Contains(next.Allow, d) {
			next.Former = append(next.Former, d)
		}
	}
	if next.Former = next.Former[max(0, len(next.Former)-mesh.MaxOutside):]; reflect.DeepEqual(next, e) {
		return e
	}
	return next
}

func auditID(list []mesh.Outside) string {
	sum := sha256.Sum256(fmt.Append(nil, list))
	return fmt.Sprintf("%x", sum[:8])
}

// covers reports whether wider includes all of d.
func covers(wider, d mesh.Outside) bool {
	if r, is := d.Range(); is {
		w, _ := wider.Range()
		return wider.Matches(r.Addr().String(), d.Port) && w.IsValid() && w.Bits() <= r.Bits()
	}
	return wider.Matches(d.Host, d.Port)
}

func isWebPort(port uint32) bool { return slices.Contains(mesh.WebPorts(), uint16(port)) }

func isName(d mesh.Outside) bool {
	_, isRange := d.Range()
	return !isRange
}

func isExactName(d mesh.Outside) bool { return isName(d) && !strings.HasPrefix(d.Host, "*") }

// Names returns the hostnames whose addresses Envoy needs, because a connection to them may carry no name.
func (e *Egress) Names() (names []string) {
	for _, d := range cmp.Or(e, &Egress{}).Allow {
		if isExactName(d) && !isWebPort(d.Port) {
			names = append(names, d.Host)
		}
	}
	return slices.Compact(names)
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
	n := 1
	if isName(d) {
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
	next.Former = fitting(e.Former)
	return &next, size
}
