// Package httprule compiles the rules of HTTP-based route kinds into Envoy routes. A route kind
// converts its API type to a [Route]; this package handles filters, backends, timeouts and invalid
// rules. It reads no other objects: the caller supplies a [Resolver].
package httprule

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/envoy/wire"
	"aether.io/aether/internal/model/routename"
	"aether.io/aether/internal/routing/backend"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/key"
)

// Route is the input of [Compile].
type Route struct {
	Object    metav1.Object
	Protocol  Protocol
	Hostnames []gatewayv1.Hostname
	Rules     []Rule
}

// Rule is one rule of a route. It uses the HTTPRoute types for filters and backends, because the
// other kinds offer a subset of them.
type Rule struct {
	Name        *gatewayv1.SectionName
	Matchers    []Matcher // at least one
	Filters     []gatewayv1.HTTPRouteFilter
	BackendRefs []gatewayv1.HTTPBackendRef
	Timeouts    *gatewayv1.HTTPRouteTimeouts
	Retry       *gatewayv1.HTTPRouteRetry
	Session     *gatewayv1.SessionPersistence
}

// Resolver returns the cluster for a backendRef, or the reason why the reference is invalid.
type Resolver func(*gatewayv1.BackendRef, backend.Use) (key.Service, condition.Problem)

// Compile compiles the rules of a route. An invalid rule keeps its precedence and returns an
// error status, so that its requests do not reach a rule that was not meant for them. An invalid
// match is omitted, because the requests that it would select are unknown.
func Compile(r Route, resolve Resolver) Set {
	from := key.Name{Namespace: r.Object.GetNamespace(), Name: r.Object.GetName()}
	set := Set{Protocol: r.Protocol, Sections: sections(r.Rules), rules: len(r.Rules)}
	var count int
	for i := range r.Rules {
		count += len(r.Rules[i].Matchers)
	}
	set.Matches = slices.Grow(set.Matches, count)
	var hostnames []string
	for _, h := range r.Hostnames {
		hostnames = append(hostnames, strings.ToLower(string(h)))
	}
	var unresolved []condition.Problem
	for i, name := range names(r.Rules) {
		rule, id := &r.Rules[i], RuleID{Index: i, Name: name}
		refs := &references{rule: i, resolve: resolve, protocol: r.Protocol}
		matches, problem := compileRule(rule, routename.Name{Object: from.Object(r.Protocol.kind()), Rule: name}, refs)
		unresolved = append(unresolved, refs.bad...)
		if problem.IsZero() {
			set.Backends = append(set.Backends, refs.good...)
			set.Weighted = append(set.Weighted, refs.weighted...)
			set.Warnings = append(set.Warnings, refs.warnings...)
			set.pinned = append(set.pinned, refs.pinned...)
			if allWeightsZero(rule.BackendRefs) {
				set.ZeroWeight = append(set.ZeroWeight, id)
			}
		} else {
			set.Invalid = append(set.Invalid, InvalidRule{RuleID: id, Problem: problem, failing: len(matches) > 0, omitted: len(matches) < len(rule.Matchers)})
		}
		for _, m := range matches {
			m.Created, m.From, m.Hostnames, m.Rule = r.Object.GetCreationTimestamp().Unix(), from, hostnames, i
			m.timeouts = ifSet(rule.Timeouts)
			if r.Protocol == GRPC {
				// gRPC clients set their own deadlines, and a watch may be quiet for hours.
				m.GRPC, m.IdleTimeout = true, wire.Never
			}
			m.Footprint = m.Route.Footprint()
			set.Matches = append(set.Matches, m)
		}
	}
	set.Refs, set.Unresolved = condition.Combine(unresolved), unresolved
	return set
}

func allWeightsZero(list []gatewayv1.HTTPBackendRef) bool {
	return len(list) > 0 && !slices.ContainsFunc(list, func(b gatewayv1.HTTPBackendRef) bool { return ptr.Deref(b.Weight, 1) > 0 })
}

// sections returns the name field of each rule, or nil if no rule has one.
func sections(rules []Rule) []string {
	if !slices.ContainsFunc(rules, func(r Rule) bool { return r.Name != nil }) {
		return nil
	}
	list := make([]string, len(rules))
	for i, r := range rules {
		list[i] = string(ptr.Deref(r.Name, ""))
	}
	return list
}

// names returns the name of each rule for logs and status. It uses the rule's index if the name
// is missing, repeated or numeric.
func names(rules []Rule) []string {
	list, seen := make([]string, len(rules)), map[string]bool{}
	for i, r := range rules {
		list[i] = strconv.Itoa(i)
		if n := string(ptr.Deref(r.Name, "")); strings.Trim(n, "0123456789") != "" && !seen[n] {
			list[i], seen[n] = n, true
		}
	}
	return list
}

// compileRule returns the valid matches of a rule. If the rule is invalid, they have no backends.
func compileRule(r *Rule, name routename.Name, refs *references) ([]Match, condition.Problem) {
	matches, invalid := compileMatches(r.Matchers, name)
	target, problem := compileTarget(r, name.QualifiedRule(), refs)
	invalid = cmp.Or(invalid, problem)
	withTarget := func(m Match) Match {
		m.Filters, m.Backends, m.Timeout, m.IdleTimeout = target.Filters, target.Backends, target.Timeout, target.IdleTimeout
		m.Retry, m.Session = target.Retry, target.Session
		return m
	}
	for _, m := range matches {
		m = withTarget(m)
		if err := m.ValidateFields(); err != nil && invalid.IsZero() {
			invalid = condition.Problemf(gatewayv1.RouteReasonUnsupportedValue, "%v", err).At("%s", invalidField(m.Route))
		}
	}
	if invalid.IsZero() {
		for i := range matches {
			matches[i] = withTarget(matches[i])
		}
	}
	return matches, invalid
}

// invalidField returns the field of a rule that makes r invalid, given that its match is valid.
func invalidField(r envoy.Route) string {
	if r.Backends = nil; r.Validate() == nil {
		return "backendRefs"
	}
	if r.Session = nil; r.Validate() == nil {
		return "sessionPersistence"
	}
	if r.Retry = nil; r.Validate() == nil {
		return "retry"
	}
	if r.Timeout, r.IdleTimeout = 0, 0; r.Validate() == nil {
		return "timeouts"
	}
	return "filters"
}

// Backends returns every backend reference of the rules, including mirrors.
func (r Route) Backends() []backend.Ref {
	var out []backend.Ref
	mirrors := func(path string, list []gatewayv1.HTTPRouteFilter) {
		for i, f := range list {
			if f.RequestMirror != nil {
				at := fmt.Sprintf("%s.filters[%d].requestMirror.backendRef", path, i)
				out = append(out, backend.Ref{Path: at, To: f.RequestMirror.BackendRef, Use: r.Protocol.mirrorUse()})
			}
		}
	}
	for i, rule := range r.Rules {
		mirrors(fmt.Sprintf("spec.rules[%d]", i), rule.Filters)
		for j, b := range rule.BackendRefs {
			path := fmt.Sprintf("spec.rules[%d].backendRefs[%d]", i, j)
			out = append(out, backend.Ref{Path: path, To: b.BackendObjectReference, Use: r.Protocol.backendUse(&rule, i)})
			mirrors(path, b.Filters)
		}
	}
	return out
}
