package mesh

import (
	"cmp"
	"slices"

	matchv3 "github.com/cncf/xds/go/xds/type/matcher/v3"
	rbacconfigv3 "github.com/envoyproxy/go-control-plane/envoy/config/rbac/v3"
	routev3 "github.com/envoyproxy/go-control-plane/envoy/config/route/v3"
	rbacv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/rbac/v3"
	inputv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/matching/common_inputs/network/v3"
	sslv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/matching/common_inputs/ssl/v3"
	matcherv3 "github.com/envoyproxy/go-control-plane/envoy/type/matcher/v3"

	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/envoy/wire"
	"aether.io/aether/internal/model/mesh"
)

// This file translates [mesh.Rules.Decide] for HTTP requests. The rules are in the pod's route scope, so a change
// applies to the next request and closes no connection.

// plainPath matches only clear paths, and most of those in use. It saves one regular expression per request.
const plainPath = `(?:/[-\w~][-\w.~:@]*)+/?`

// requestRules returns the settings of the filter that checks the pod's requests.
func (p Pod) requestRules(b *builder) wire.Message {
	if p.Access == nil || p.Access.Rules == nil && p.Access.Audit == nil {
		return &routev3.FilterConfig{Disabled: true}
	}
	m := newRequestMatcher(b)
	return &rbacv3.RBACPerRoute{Rbac: &rbacv3.RBAC{Matcher: m.decide(p.Access.Rules), ShadowMatcher: m.decide(p.Access.Audit)}}
}

// requestMatcher holds the inputs of the rules. A request arrives with mutual TLS, whose SNI is the port that
// Envoy dials, or through the relay.
type requestMatcher struct {
	b                     *builder
	direct, relayed       callInputs
	method, path, upgrade *input
}

func newRequestMatcher(b *builder) requestMatcher {
	header := func(name string) *input {
		return b.MatcherExtension("header", &matcherv3.HttpRequestHeaderMatchInput{HeaderName: name})
	}
	// Envoy denies a request if it comes to an input that the request lacks, as the certificate of a relayed one.
	// Each rule therefore looks at the SNI first.
	direct := byIdentity(b.MatcherExtension("san", &sslv3.UriSanInput{}), b.MatcherExtension("sni", &inputv3.ServerNameInput{}))
	direct.anyPort = wire.Matches(direct.port, wire.MatcherRegex(`.+`))
	return requestMatcher{b: b, direct: direct, relayed: relayedCall(b), method: header(":method"), path: header(":path"), upgrade: header(hcm.ClientUpgradeHeader)}
}

// decide returns nil for nil rules. Envoy denies a request that no entry matches.
func (m requestMatcher) decide(r *mesh.Rules) *matchv3.Matcher {
	if r == nil {
		return nil
	}
	var entries []*rule
	only := func(when *predicate, v mesh.Visibility) {
		entries = append(entries, &rule{Predicate: when, OnMatch: &matchv3.Matcher_OnMatch{
			OnMatch: &matchv3.Matcher_OnMatch_Matcher{Matcher: m.orDeny(m.entries(r, v))},
		}})
	}
	var requests []mesh.RequestMatch
	for _, one := range slices.Concat(r.Allow, r.Deny) {
		requests = append(requests, one.Requests...)
	}
	if len(requests) > 0 {
		otherUpgrade := wire.AllOf(wire.Matches(m.upgrade, wire.MatcherRegex(`\C+`)), wire.Not(wire.Matches(m.upgrade, anyCase("websocket"))))
		only(wire.AnyOf(wire.Matches(m.method, exact("CONNECT")), otherUpgrade), mesh.Opaque)
	}
	if slices.ContainsFunc(requests, mesh.RequestMatch.ReadsPath) {
		only(wire.AllOf(wire.Not(m.hasPath(plainPath)), wire.AnyOf(wire.Not(m.hasPath(mesh.WellFormedPath)), m.hasPath(mesh.AmbiguousPath))), mesh.MethodOnly)
	}
	return m.orDeny(append(entries, m.entries(r, mesh.Visible)...))
}

// orDeny ends a list of entries with a denial. Without it, Envoy would continue with the enclosing list.
func (m requestMatcher) orDeny(entries []*rule) *matchv3.Matcher {
	list := matcherList(entries...)
	list.OnNoMatch = m.action(hcm.NoRule, rbacconfigv3.RBAC_DENY)
	return list
}

// entries returns the rules in the order of their precedence, for requests with a visibility.
func (m requestMatcher) entries(r *mesh.Rules, v mesh.Visibility) (entries []*rule) {
	add := func(rules []mesh.Rule, action rbacconfigv3.RBAC_Action) {
		deny := action == rbacconfigv3.RBAC_DENY
		for _, whole := range rules {
			if one, possible := whole.Reduce(v, deny); possible {
				entries = append(entries, &rule{Predicate: wire.AllOf(m.mayMatch(one.Requests, deny), m.from(one), m.check(one, deny), m.requests(one.Requests, deny)), OnMatch: m.action(one.Name, action)})
			}
		}
	}
	add(r.Deny, rbacconfigv3.RBAC_DENY)
	if len(r.Grants) > 0 {
		entries = append(entries, &rule{Predicate: wire.AnyOf(m.direct.anyGrant(r.Grants), m.relayed.anyGrant(r.Grants)), OnMatch: m.action(hcm.WholePort, rbacconfigv3.RBAC_ALLOW)})
	}
	add(r.Allow, rbacconfigv3.RBAC_ALLOW)
	if len(r.Allow) > 0 { // lets the response tell a caller that may send other requests from one that may send none
		entries = append(entries, &rule{Predicate: wire.AnyOf(each(r.Allow, m.from)...), OnMatch: m.action(hcm.OtherRequests, rbacconfigv3.RBAC_DENY)})
	}
	return entries
}

func (m requestMatcher) action(name string, action rbacconfigv3.RBAC_Action) *matchv3.Matcher_OnMatch {
	return &matchv3.Matcher_OnMatch{OnMatch: &matchv3.Matcher_OnMatch_Action{
		Action: m.b.MatcherExtension("action", &rbacconfigv3.Action{Name: name, Action: action}),
	}}
}

func (m requestMatcher) from(r mesh.Rule) *predicate {
	via := func(in callInputs) *predicate {
		return wire.AllOf(cmp.Or(wire.AnyOf(each(r.Ports, in.isPort)...), in.anyPort), wire.AnyOf(each(r.Principals, in.isCaller)...), noneOf(each(r.NotPrincipals, in.isCaller)))
	}
	return wire.AnyOf(via(m.direct), via(m.relayed))
}

// mayMatch is a cheap test that most requests for other paths fail. It spares them the regular expressions.
func (m requestMatcher) mayMatch(list []mesh.RequestMatch, deny bool) *predicate {
	return wire.AnyOf(each(list, func(r mesh.RequestMatch) *predicate {
		return wire.AnyOf(each(r.Paths, func(p mesh.PathPattern) *predicate {
			if p.Word() == "" {
				return nil
			}
			return wire.Matches(m.path, &matchv3.StringMatcher{MatchPattern: &matchv3.StringMatcher_Contains{Contains: p.Word()}, IgnoreCase: deny})
		})...)
	})...)
}

// requests returns nil if the list matches all requests.
func (m requestMatcher) requests(list []mesh.RequestMatch, deny bool) *predicate {
	return wire.AnyOf(each(list, func(r mesh.RequestMatch) *predicate {
		return wire.AllOf(
			wire.AnyOf(m.methods(r.Methods, deny)...), noneOf(m.methods(r.NotMethods, !deny)),
			wire.AnyOf(m.paths(r.Paths, deny)...), noneOf(m.paths(r.NotPaths, !deny)),
			wire.AllOf(each(r.Headers, func(h mesh.HeaderMatch) *predicate { return m.header(h, deny) })...))
	})...)
}

func (m requestMatcher) methods(names []string, anySpelling bool) []*predicate {
	method := exact
	if anySpelling {
		method = anyCase
	}
	return each(names, func(name string) *predicate { return wire.Matches(m.method, method(name)) })
}

func (m requestMatcher) paths(patterns []mesh.PathPattern, anySpelling bool) []*predicate {
	return each(patterns, func(p mesh.PathPattern) *predicate { return m.hasPath(p.Expression(anySpelling)) })
}

// header translates [mesh.HeaderMatch.Matches]. An absent header matches no expression.
func (m requestMatcher) header(h mesh.HeaderMatch, deny bool) *predicate {
	in := m.b.MatcherExtension("header", &matcherv3.HttpRequestHeaderMatchInput{HeaderName: hcm.ClientHeader(h.Name)})
	has := func(patterns []mesh.HeaderPattern, possibly bool) *predicate {
		value := wire.Matches(in, wire.MatcherRegex(h.Expression(patterns, possibly)))
		if h.Name != mesh.HostHeader {
			return value
		}
		wellFormed := wire.Matches(in, wire.MatcherRegex(mesh.WellFormedHost))
		if possibly {
			return wire.AnyOf(value, wire.Not(wellFormed))
		}
		return wire.AllOf(value, wellFormed)
	}
	var all []*predicate
	if len(h.Values) > 0 {
		all = append(all, has(h.Values, deny))
	}
	if len(h.NotValues) > 0 {
		all = append(all, wire.Not(has(h.NotValues, !deny)))
	}
	return wire.AllOf(all...)
}

// hasPath ignores the query. \C also matches bytes that are not UTF-8.
func (m requestMatcher) hasPath(expression string) *predicate {
	return wire.Matches(m.path, wire.MatcherRegex(`(?:`+expression+`)(?:\?\C*)?`))
}
