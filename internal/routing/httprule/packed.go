package httprule

import (
	"reflect"
	"slices"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/routing/key"
)

// PackedMatch is the form in which the routing graph retains a finished [Match]. A match that only forwards
// a path to one backend takes a quarter of the memory. Defaults can no longer be applied to it.
type PackedMatch struct {
	Hostnames []string // see [Match]
	Footprint int64

	rank        Rank
	created     int64
	from        key.Name
	rule, index int

	// route is nil if the remaining fields describe the whole route.
	route         *envoy.Route
	name, cluster string
	path          envoy.PathMatch
	weight        uint32
}

// Pack packs matches, in the same order.
func Pack(matches []Match) []PackedMatch {
	list := make([]PackedMatch, len(matches))
	for i := range matches {
		m, p := &matches[i], &list[i]
		*p = PackedMatch{Hostnames: m.Hostnames, Footprint: m.Footprint, rank: m.Rank, created: m.Created, from: m.From, rule: m.Rule, index: m.Index}
		if m.OnlyForwards() {
			p.name, p.path, p.cluster, p.weight = m.Name, m.Path, m.Backends[0].Cluster, m.Backends[0].Weight
		} else {
			p.route = new(m.Route)
		}
	}
	return list
}

// Route returns the match's route.
func (p *PackedMatch) Route() envoy.Route {
	if p.route != nil {
		return *p.route
	}
	return envoy.Route{Name: p.name, Path: p.path, Backends: []envoy.WeightedBackend{{Cluster: p.cluster, Weight: p.weight}}}
}

// Unpack returns the match.
func (p *PackedMatch) Unpack() Match {
	m := p.withoutRoute()
	m.Route = p.Route()
	return m
}

// Compare orders like [Match.Compare].
func (p *PackedMatch) Compare(o *PackedMatch) int { return p.withoutRoute().Compare(o.withoutRoute()) }

func (p *PackedMatch) withoutRoute() Match {
	return Match{Rank: p.rank, Created: p.created, From: p.from, Hostnames: p.Hostnames, Rule: p.rule, Index: p.index, Footprint: p.Footprint}
}

// PlainSet returns the set, without matches, of valid rules that only send requests to backends.
func PlainSet(p Protocol, rules int, backends []key.Service) Set {
	return Set{Protocol: p, Backends: backends, Weighted: backends, rules: rules}
}

// Plain reports whether [PlainSet] can restore s, and returns the number of rules.
func (s Set) Plain() (rules int, plain bool) {
	rules, plain = s.rules, slices.Equal(s.Weighted, s.Backends)
	s.Protocol, s.Backends, s.Weighted, s.rules = 0, nil, nil, 0
	return rules, plain && reflect.ValueOf(&s).Elem().IsZero()
}
