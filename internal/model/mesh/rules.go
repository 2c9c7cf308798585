package mesh

import (
	"slices"
	"strings"
)

// MaxRuleSize limits the [Rules.Size] of one pod.
const MaxRuleSize = 256

// Envoy needs about as much memory for one grant as for these numbers of paths, or of callers and ports in a rule.
const (
	pathsPerGrant   = 2
	callersPerGrant = 16
)

// Rules is the sum of the AccessPolicies of a pod. It allows the calls that match a grant or an Allow rule, and
// no Deny rule. Nil allows all calls.
type Rules struct {
	Grants []Grant `json:"grants,omitempty"` // sorted
	Allow  []Rule  `json:"allow,omitempty"`  // none is a plain list of grants
	Deny   []Rule  `json:"deny,omitempty"`
}

// Rule matches calls to a pod.
type Rule struct {
	Name       string         `json:"name"`            // the policy and the field, such as db/rules[0]
	Principals []string       `json:"principals"`      // as in Grant
	Ports      []uint32       `json:"ports,omitempty"` // empty means all ports
	Requests   []RequestMatch `json:"requests,omitempty"`

	NotPrincipals []string `json:"notPrincipals,omitempty"` // the callers that the rule does not match

	Check *Check `json:"check,omitempty"` // requires Requests
}

// RequestMatch matches the HTTP requests that have any of its methods and any of its paths. An empty list
// matches all. The other fields narrow it.
type RequestMatch struct {
	Methods []string      `json:"methods,omitempty"`
	Paths   []PathPattern `json:"paths,omitempty"`

	NotMethods []string      `json:"notMethods,omitempty"`
	NotPaths   []PathPattern `json:"notPaths,omitempty"`
	Headers    []HeaderMatch `json:"headers,omitempty"`
}

// ReadsPath reports whether the result depends on the path.
func (m RequestMatch) ReadsPath() bool { return len(m.Paths)+len(m.NotPaths) > 0 }

// matches takes a request with a clear path, unless the result does not depend on it. An exclusion has the opposite
// effect of its rule, so it matches one spelling in a Deny rule, and all in an Allow rule.
func (m RequestMatch) matches(c Call, deny bool) bool {
	method := func(list []string, anyCase bool) bool {
		return slices.ContainsFunc(list, func(name string) bool { return name == c.Method || anyCase && strings.EqualFold(name, c.Method) })
	}
	path := func(list []PathPattern, anySpelling bool) bool {
		return slices.ContainsFunc(list, func(p PathPattern) bool { return p.Matches(c.Path, anySpelling) })
	}
	return (len(m.Methods) == 0 || method(m.Methods, deny)) && !method(m.NotMethods, !deny) &&
		(len(m.Paths) == 0 || path(m.Paths, deny)) && !path(m.NotPaths, !deny) &&
		!slices.ContainsFunc(m.Headers, func(h HeaderMatch) bool { return !h.Matches(c.Headers, deny) })
}

// ReadsRequests reports whether the mesh must parse the rule's ports as HTTP. Such an Allow rule admits no TCP connection.
func (r Rule) ReadsRequests() bool { return len(r.Requests) > 0 }

// IsGrants reports whether the rule has no condition but its [Rule.Grants].
func (r Rule) IsGrants() bool { return !r.ReadsRequests() && !r.IsExtended() }

// Excludes reports whether NotPrincipals covers all identities of a principal.
func (r Rule) Excludes(principal string) bool {
	return slices.ContainsFunc(r.NotPrincipals, func(p string) bool { return Grant{Principal: p}.Covers(Grant{Principal: principal}) })
}

// Grants returns the pairs of the rule's callers and ports.
func (r Rule) Grants() (grants []Grant) {
	for _, principal := range r.Principals {
		if len(r.Ports) == 0 {
			grants = append(grants, Grant{Principal: principal})
		}
		for _, port := range r.Ports {
			grants = append(grants, Grant{Principal: principal, Port: port})
		}
	}
	return grants
}

// Size estimates the memory of the rule in Envoy, as a number of grants.
func (r Rule) Size() int {
	paths := 0
	for _, m := range r.Requests {
		paths += max(1, len(m.Paths)+len(m.NotPaths))
		for _, h := range m.Headers {
			paths += len(h.Values) + len(h.NotValues)
		}
	}
	return r.Check.size() + max(1, paths/pathsPerGrant+(len(r.Principals)+len(r.NotPrincipals))*max(1, len(r.Ports))/callersPerGrant)
}

// Size returns the size of the Allow and Deny rules, including the filter chains that their excluded callers add.
func (r *Rules) Size() (n int) {
	if r != nil {
		for _, rule := range slices.Concat(r.Allow, r.Deny) {
			n += rule.Size()
		}
		n += r.exclusionStreams()
	}
	return n
}

func (r *Rules) requestRules() []Rule {
	if r == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Concat(r.Allow, r.Deny), func(rule Rule) bool { return !rule.ReadsRequests() })
}

// streams returns the TCP connections that the rules allow. Envoy cannot read the requests in them, so every
// Deny rule applies to all connections of its callers and ports.
func (r *Rules) streams() (streams []Stream) {
	if r == nil {
		return []Stream{{}}
	}
	exempt := r.exemptCallers()
	for _, allowed := range r.wholePorts() {
		var parts []Stream
		for _, g := range append([]Grant{allowed.Grant}, within(allowed.Grant, exempt)...) {
			s, remains := without(g, append(r.deniedWithin(g), allowed.Except...))
			if remains && !anyIncludes(parts, s) && !slices.ContainsFunc(streams, s.equal) {
				parts = append(parts, s)
			}
		}
		streams = append(streams, parts...)
	}
	return streams
}

// wholePorts returns the TCP connections that would be allowed without the Deny rules.
func (r *Rules) wholePorts() (allowed []Stream) {
	for _, g := range r.Grants {
		allowed = append(allowed, Stream{Grant: g})
	}
	for _, rule := range r.Allow {
		if rule.ReadsRequests() {
			continue
		}
		excluded := Rule{Principals: rule.NotPrincipals}.Grants()
		for _, g := range rule.Grants() {
			allowed = append(allowed, Stream{Grant: g, Except: excluded})
		}
	}
	return allowed
}

// exemptCallers returns the principals that Deny rules exclude, each after its prefixes. They get streams of their
// own, because the exceptions of a stream cannot have exceptions.
func (r *Rules) exemptCallers() (principals []string) {
	for _, rule := range r.Deny {
		principals = append(principals, rule.NotPrincipals...)
	}
	slices.Sort(principals)
	return slices.Compact(principals)
}

// within returns the parts of a grant for the principals that are narrower than its own.
func within(g Grant, principals []string) (parts []Grant) {
	for _, principal := range principals {
		part := Grant{Principal: principal, Port: g.Port}
		if part != g && g.Covers(part) {
			parts = append(parts, part)
		}
	}
	return parts
}

// deniedWithin returns the callers and ports of the Deny rules that do not exclude all callers of a grant.
func (r *Rules) deniedWithin(g Grant) (denied []Grant) {
	for _, rule := range r.Deny {
		if !rule.Excludes(g.Principal) {
			denied = append(denied, rule.Grants()...)
		}
	}
	return denied
}

// exclusionStreams returns an upper bound for the streams beyond one per grant.
func (r *Rules) exclusionStreams() int {
	allowed, exempt := r.wholePorts(), r.exemptCallers()
	n := len(allowed) - len(r.Grants)
	for _, s := range allowed {
		n += len(within(s.Grant, exempt))
	}
	return n
}

// without returns the stream for a grant less the denied calls, or false if none is left.
func without(g Grant, denied []Grant) (Stream, bool) {
	s := Stream{Grant: g}
	for _, d := range denied {
		if both, overlap := d.intersect(g); overlap {
			s.Except = append(s.Except, both)
		}
	}
	slices.SortFunc(s.Except, Grant.Compare)
	s.Except = slices.Compact(s.Except)
	return s, !anyCovers(denied, g)
}

// Call is an HTTP request or a TCP connection to a pod.
type Call struct {
	Identity string // the caller's SPIFFE ID
	Port     uint32
	// Method is empty for a connection that is not parsed as HTTP. Path has no query, and Upgrade is that header.
	Method, Path, Upgrade string
	Headers               Headers // nil stands for none

	Passed []string // the names of the rules whose [Check] the request has passed
}

// Visibility is how much of a call the rules can rely on.
type Visibility uint8

// Values of Visibility. An Allow rule matches only what is visible, and a Deny rule assumes the worst of the rest.
const (
	Opaque     Visibility = iota // a TCP connection, or a request after which further bytes pass unparsed
	MethodOnly                   // applications disagree about the path; see [IsClearPath]
	Visible
)

// Visibility classifies the call. A WebSocket is visible, because Envoy passes its bytes only once the
// application has switched protocols.
func (c Call) Visibility() Visibility {
	switch {
	case c.Method == "", c.Method == "CONNECT", c.Upgrade != "" && !strings.EqualFold(c.Upgrade, "websocket"):
		return Opaque
	case !IsClearPath(c.Path):
		return MethodOnly
	}
	return Visible
}

// Reduce returns what is left to check of a rule for calls with a visibility, or false if it matches none of them.
func (r Rule) Reduce(v Visibility, deny bool) (Rule, bool) {
	if v == Visible || len(r.Requests) == 0 {
		return r, true
	}
	requests := r.Requests
	if r.Requests = nil; v == Opaque {
		return r, deny
	}
	for _, m := range requests {
		if deny || !m.ReadsPath() {
			r.Requests = append(r.Requests, RequestMatch{Methods: m.Methods, NotMethods: m.NotMethods, Headers: m.Headers})
		}
	}
	return r, len(r.Requests) > 0
}

// Matches reports whether an Allow or a Deny rule matches a call, as Envoy decides it.
func (r Rule) Matches(c Call, deny bool) bool {
	r, possible := r.Reduce(c.Visibility(), deny)
	if !possible || !r.checkMatches(c, deny) || r.Excludes(c.Identity) || !anyCovers(r.Grants(), Grant{Principal: c.Identity, Port: c.Port}) {
		return false
	}
	return len(r.Requests) == 0 || slices.ContainsFunc(r.Requests, func(m RequestMatch) bool { return m.matches(c, deny) })
}

// Decide reports whether the rules allow a call. rule names the Allow or Deny rule that decides, if one does.
func (r *Rules) Decide(c Call) (allowed bool, rule string) {
	if r == nil {
		return true, ""
	}
	if i := slices.IndexFunc(r.Deny, func(d Rule) bool { return d.Matches(c, true) }); i >= 0 {
		return false, r.Deny[i].Name
	}
	if anyCovers(r.Grants, Grant{Principal: c.Identity, Port: c.Port}) {
		return true, ""
	}
	if i := slices.IndexFunc(r.Allow, func(a Rule) bool { return a.Matches(c, false) }); i >= 0 {
		return true, r.Allow[i].Name
	}
	return false, ""
}
