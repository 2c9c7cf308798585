package httprule

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"k8s.io/utils/ptr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/model/routename"
	"aether.io/aether/internal/routing/condition"
)

// Matcher holds the conditions of one match. A request must satisfy all of them.
type Matcher struct {
	Path    envoy.PathMatch
	Method  string
	Headers []envoy.HeaderMatch
	Query   []envoy.QueryMatch
	Rank    Rank
	Err     error // set if the match is invalid
}

// AddHeader adds a header condition, or sets Err if its type is unknown. Header names are
// case-insensitive, and only the first condition for a name applies.
func (m *Matcher) AddHeader(matchType *gatewayv1.HeaderMatchType, name, value string) {
	t := ptr.Deref(matchType, gatewayv1.HeaderMatchExact)
	h := envoy.HeaderMatch{Name: strings.ToLower(name), Value: value, Regex: t == gatewayv1.HeaderMatchRegularExpression}
	switch {
	case !h.Regex && t != gatewayv1.HeaderMatchExact:
		m.Err = fmt.Errorf("header match type %s is unknown", t)
	case !slices.ContainsFunc(m.Headers, func(o envoy.HeaderMatch) bool { return o.Name == h.Name }):
		m.Headers = append(m.Headers, h)
	}
}

// compileMatches returns the valid matches of the named rule and the problem of the last invalid one.
func compileMatches(matchers []Matcher, name routename.Name) (list []Match, invalid condition.Problem) {
	for i, m := range matchers {
		name.Match = i
		r := envoy.Route{Name: name.String(), Path: m.Path, Method: m.Method, Headers: m.Headers, Query: m.Query}
		if err := cmp.Or(m.Err, r.Validate()); err != nil {
			invalid = condition.Problemf(gatewayv1.RouteReasonUnsupportedValue, "match %d: %v", i, err).At("matches[%d]", i)
			continue
		}
		list = append(list, Match{Route: r, Rank: m.Rank, Index: i})
	}
	return list, invalid
}
