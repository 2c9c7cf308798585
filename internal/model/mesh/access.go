package mesh

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"reflect"
	"slices"
)

// Stream is a class of TCP connections to a pod. Each has its own filter chain in Envoy, so that a change of
// policies can end the connections of one class and leave the others open (ADR 0053).
type Stream struct {
	Grant
	Except  []Grant `json:"except,omitempty"`  // the parts of the grant that are denied, sorted
	Audited bool    `json:"audited,omitempty"` // policies in audit mode would deny the connections
}

// OpenChain is the name of the filter chain of the zero Stream, which a pod without policies uses.
const OpenChain = "tcp"

// Chain returns a name for the filter chain. It differs for streams that differ.
func (s Stream) Chain() string {
	name := OpenChain
	if s.Principal != "" {
		name = fmt.Sprintf("%s/%d", Hint(s.Principal), s.Port)
	}
	if len(s.Except) > 0 {
		sum := sha256.Sum256(fmt.Append(nil, s.Except))
		name += fmt.Sprintf("/except-%x", sum[:8])
	}
	if s.Audited {
		name += "/audited"
	}
	return name
}

// IsOpen reports whether s is the zero Stream.
func (s Stream) IsOpen() bool { return s.Principal == "" && !s.Audited }

func (s Stream) equal(o Stream) bool {
	return s.Grant == o.Grant && s.Audited == o.Audited && slices.Equal(s.Except, o.Except)
}

// includes reports whether s admits every connection that o admits.
func (s Stream) includes(o Stream) bool {
	return s.Covers(o.Grant) && !slices.ContainsFunc(s.Except, func(denied Grant) bool {
		both, overlap := denied.intersect(o.Grant)
		return overlap && !anyCovers(o.Except, both)
	})
}

// OpenStream stands for the open TCP connections of one caller to a port of a pod.
type OpenStream struct {
	Namespace, Pod string
	Chain          string // see [Stream.Chain]
	Caller         string // SPIFFE ID
	Port           uint32
}

func anyCovers(grants []Grant, o Grant) bool {
	return slices.ContainsFunc(grants, func(g Grant) bool { return g.Covers(o) })
}

func anyIncludes(streams []Stream, o Stream) bool {
	return slices.ContainsFunc(streams, func(s Stream) bool { return s.includes(o) })
}

// Access holds the calls that a pod accepts. It is immutable. Nil accepts every identity of the trust domain.
type Access struct {
	Restricted bool   `json:"restricted,omitempty"` // Rules is not nil
	Rules      *Rules `json:"rules,omitempty"`      // the enforced policies
	Audit      *Rules `json:"audit,omitempty"`      // the rules that audit mode checks; nil if nothing is audited

	// Grants admit new TCP connections. The audited ones come last.
	Grants []Stream `json:"grants,omitempty"`
	// Former holds earlier streams whose calls are all still allowed, oldest first. They admit no new
	// connection. They stay, because removing a stream ends the TCP connections that it admitted.
	Former []Stream `json:"former,omitempty"`
	// Narrowed holds earlier streams of whose calls only some are still allowed. Each stays until
	// [Access.Review] finds a connection that is not.
	Narrowed []Stream `json:"narrowed,omitempty"`
}

// IsRestricted reports whether the pod enforces policies.
func (a *Access) IsRestricted() bool { return a != nil && a.Restricted }

// Next returns the access after a change of policies. It returns a itself if nothing changes.
func (a *Access) Next(enforced, audit *Rules) *Access {
	old := cmp.Or(a, &Access{})
	if reflect.DeepEqual(old.Rules, enforced) && reflect.DeepEqual(old.Audit, audit) {
		return a
	}
	next, allowed := newAccess(enforced, audit), enforced.streams()
	earlier := slices.Concat(old.Former, old.Narrowed, old.Grants)
	if !old.Restricted {
		earlier = append(earlier, Stream{})
	}
	for _, s := range earlier {
		switch {
		case slices.ContainsFunc(next.Grants, s.equal), s.IsOpen() && enforced == nil:
		case anyIncludes(allowed, s):
			next.Former = append(next.Former, s)
		case slices.ContainsFunc(allowed, func(n Stream) bool { _, overlap := n.intersect(s.Grant); return overlap }):
			next.Narrowed = append(next.Narrowed, s)
		}
	}
	next.Former, next.Narrowed = newest(next.Former, MaxGrants), newest(next.Narrowed, MaxGrants)
	return next
}

func newest(streams []Stream, n int) []Stream { return streams[max(0, len(streams)-n):] }

// newAccess gives a connection the stream that it will have once the audited policies are enforced, so that
// enforcing them does not end it.
func newAccess(enforced, audit *Rules) *Access {
	a, allowed := &Access{Restricted: enforced != nil, Rules: enforced, Audit: audit}, enforced.streams()
	if audit == nil {
		if enforced != nil {
			a.Grants = allowed
		}
		return a
	}
	var parts []Stream
	for _, s := range audit.streams() {
		if anyIncludes(allowed, s) {
			a.Grants = append(a.Grants, s)
			continue
		}
		for _, e := range allowed { // an audited rule must open nothing
			both, overlap := s.intersect(e.Grant)
			if part, remains := without(both, slices.Concat(s.Except, e.Except)); overlap && remains {
				parts = append(parts, part)
			}
		}
	}
	for _, part := range parts {
		if !anyIncludes(a.Grants, part) {
			a.Grants = append(a.Grants, part)
		}
	}
	granted := a.Grants
	for _, s := range allowed {
		if !anyIncludes(granted, s) {
			s.Audited = true
			a.Grants = append(a.Grants, s)
		}
	}
	return a
}

// Review removes the narrowed streams that have no connection, or one that is no longer allowed. open holds the
// callers and ports of the connections by [Stream.Chain]. It returns a itself if nothing changes.
func (a *Access) Review(open map[string][]Grant) *Access {
	if a == nil {
		return nil
	}
	allowed := a.Rules.streams()
	kept := slices.DeleteFunc(slices.Clone(a.Narrowed), func(s Stream) bool {
		calls := open[s.Chain()]
		return len(calls) == 0 || slices.ContainsFunc(calls, func(call Grant) bool { return !anyIncludes(allowed, Stream{Grant: call}) })
	})
	if len(kept) == len(a.Narrowed) {
		return a
	}
	next := *a
	next.Narrowed = kept
	return &next
}

// Streams returns all streams that have a filter chain, and so may have connections.
func (a *Access) Streams() []Stream {
	a = cmp.Or(a, &Access{})
	all := slices.Concat(a.Grants, a.Former, a.Narrowed)
	if !a.Restricted {
		all = append(all, Stream{})
	}
	return all
}

// RequestPorts returns the ports that must be parsed as HTTP, because a rule describes their requests.
func (a *Access) RequestPorts() (ports []uint32) {
	if a == nil {
		return nil
	}
	for _, rule := range slices.Concat(a.Rules.requestRules(), a.Audit.requestRules()) {
		ports = append(ports, rule.Ports...)
	}
	slices.Sort(ports)
	return slices.Compact(ports)
}

// Size estimates the memory of the current rules in Envoy, as a number of grants.
func (a *Access) Size() int {
	if a == nil {
		return 0
	}
	n := a.Rules.Size() + a.Audit.Size()
	for _, s := range a.Grants {
		n += 1 + len(s.Except)/callersPerGrant
	}
	return n
}

// Limit returns an access of at most a size, without earlier streams. It first omits the audit, and then grants.
// If the other rules are too large, it allows nothing.
func (a *Access) Limit(size int) *Access {
	limited := &Access{Restricted: a.Restricted, Rules: a.Rules, Audit: a.Audit, Grants: a.Grants}
	if limited.Size() > size {
		limited = newAccess(a.Rules, nil)
	}
	for limited.Size() > size {
		rules := Rules{}
		if n := len(limited.Rules.Grants); n > 0 {
			rules = *limited.Rules
			rules.Grants = rules.Grants[:max(0, n-(limited.Size()-size))]
		}
		limited = newAccess(&rules, nil)
	}
	return limited
}

// WithEarlier returns a with at most n of the earlier streams of whole, from which [Access.Limit] made it.
func (a *Access) WithEarlier(whole *Access, n int) *Access {
	next := *a
	next.Narrowed = newest(whole.Narrowed, n)
	next.Former = newest(whole.Former, n-len(next.Narrowed))
	return &next
}
