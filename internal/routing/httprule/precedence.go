package httprule

import (
	"cmp"
	"slices"
	"strings"

	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/routing/key"
)

// Rank is the specificity of a match, as its route kind defines it. Ranks are compared element by
// element, and the higher rank takes precedence.
type Rank [5]int

// RankNames describes each element of a kind's [Rank] as the advantage of the higher value, such as
// "a longer path".
type RankNames [len(Rank{})]string

// Match is one compiled match of a rule, with the values that determine its precedence.
type Match struct {
	envoy.Route
	Rank        Rank
	Created     int64    // creation time of the route, in Unix seconds
	From        key.Name // the route
	Hostnames   []string // the route's hostnames in lower case; empty if it inherits them from its listeners
	Rule, Index int
	Footprint   int64 // estimated Envoy memory per virtual host, in bytes

	timeouts *gatewayv1.HTTPRouteTimeouts // nil unless the rule sets a timeout, even one of zero
}

// SpansServices reports whether m is a gRPC match without an exact service.
func (m Match) SpansServices() bool {
	return m.GRPC && (m.Path.Kind == envoy.PathRegex || m.Path.Value == "/")
}

// Compare orders matches whose routes have equally specific hostnames, as the Gateway API
// requires: by rank, route age, "{namespace}/{name}", rule index and match index.
func (m Match) Compare(o Match) int {
	return cmp.Or(
		slices.Compare(o.Rank[:], m.Rank[:]),
		cmp.Compare(m.Created, o.Created),
		strings.Compare(m.From.String(), o.From.String()), // unlike Name.Compare, "a-b/" sorts before "a/"
		cmp.Compare(m.Rule, o.Rule),
		cmp.Compare(m.Index, o.Index),
	)
}

// Advantage explains why [Match.Compare] puts m before o. It refers to m as "the selected match".
func (m Match) Advantage(o Match, names RankNames) string {
	for i, name := range names {
		if m.Rank[i] != o.Rank[i] {
			return "the selected match has " + name
		}
	}
	switch {
	case m.Created != o.Created:
		return "the selected match is equally specific, and its route is older"
	case m.From != o.From:
		return "the selected match is equally specific, and its route sorts first by namespace and name"
	}
	return "the selected match is equally specific, and comes first in the route"
}
