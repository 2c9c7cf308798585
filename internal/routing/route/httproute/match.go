package httproute

import (
	"fmt"
	"slices"
	"strings"

	"k8s.io/utils/ptr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/envoy"
	envoyroute "aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/routing/httprule"
)

// matchers converts the matches of a rule. A rule without matches selects every request.
func matchers(matches []gatewayv1.HTTPRouteMatch) []httprule.Matcher {
	if len(matches) == 0 {
		matches = []gatewayv1.HTTPRouteMatch{{}}
	}
	out := make([]httprule.Matcher, len(matches))
	for i, in := range matches {
		m := &out[i]
		m.Path, m.Err = pathMatch(ptr.Deref(in.Path, gatewayv1.HTTPPathMatch{}))
		m.Method = string(ptr.Deref(in.Method, ""))
		for _, h := range in.Headers {
			m.AddHeader(h.Type, string(h.Name), h.Value)
		}
		for _, q := range in.QueryParams {
			addQuery(m, q)
		}
		m.Rank = rank(m)
	}
	return out
}

func pathMatch(p gatewayv1.HTTPPathMatch) (envoy.PathMatch, error) {
	value := ptr.Deref(p.Value, "/")
	switch ptr.Deref(p.Type, "") {
	case "", gatewayv1.PathMatchPathPrefix:
		return envoy.PathMatch{Kind: envoy.PathPrefix, Value: envoyroute.NormalPath(value)}, nil
	case gatewayv1.PathMatchExact:
		return envoy.PathMatch{Kind: envoy.PathExact, Value: envoyroute.NormalPath(value)}, nil
	case gatewayv1.PathMatchRegularExpression:
		return envoy.PathMatch{Kind: envoy.PathRegex, Value: value}, nil
	}
	return envoy.PathMatch{}, fmt.Errorf("path type %s is unknown", *p.Type)
}

// addQuery adds a query parameter condition. Only the first condition for a name applies.
func addQuery(m *httprule.Matcher, in gatewayv1.HTTPQueryParamMatch) {
	t := ptr.Deref(in.Type, gatewayv1.QueryParamMatchExact)
	q := envoy.QueryMatch{Name: string(in.Name), Value: in.Value, Regex: t == gatewayv1.QueryParamMatchRegularExpression}
	switch {
	case !q.Regex && t != gatewayv1.QueryParamMatchExact:
		m.Err = fmt.Errorf("query parameter match type %s is unknown", t)
	case !slices.ContainsFunc(m.Query, func(o envoy.QueryMatch) bool { return o.Name == q.Name }):
		m.Query = append(m.Query, q)
	}
}

// rank follows HTTPRouteRule.matches: an exact path, the longest prefix, a method, the most
// headers, the most query parameters. The Gateway API does not rank regular expressions. Here they
// come between exact paths and prefixes, longest first, so that a catch-all prefix cannot hide them.
func rank(m *httprule.Matcher) httprule.Rank {
	var class, length int
	switch m.Path.Kind {
	case envoy.PathExact: // exact paths never overlap, so their length is irrelevant
		class = 2
	case envoy.PathRegex:
		class, length = 1, len(m.Path.Value)
	case envoy.PathPrefix:
		length = len(strings.TrimRight(m.Path.Value, "/"))
	}
	return httprule.Rank{class, length, min(len(m.Method), 1), len(m.Headers), len(m.Query)}
}

func rankNames() httprule.RankNames {
	return httprule.RankNames{
		"a higher path type (Exact, then RegularExpression, then PathPrefix)",
		"a longer path", "a method", "more header matches", "more query parameter matches",
	}
}
