package httprule

import (
	"reflect"
	"slices"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/envoy/route"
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

	// route holds all that the remaining fields do not, and may be shared with other matches. It is nil if
	// the match only forwards.
	route         *envoy.Route
	policies      []route.AppliedPolicy
	name, cluster string // cluster and weight are set only for a single backend
	path          envoy.PathMatch
	weight        uint32
}

// recentRoutes is the number of distinct routes that a [Packer] compares a match with.
const recentRoutes = 16

// Packer packs matches so that those with the same settings share their memory. Most Ingresses have only the
// defaults of their class. The zero value is ready to use. It is not safe for concurrent use.
type Packer struct {
	recent []*envoy.Route // most recently used first
}

// Pack is like [Packer.Pack], but shares memory only among the given matches.
func Pack(matches []Match) []PackedMatch { return new(Packer).Pack(matches) }

// Pack packs matches, in the same order.
func (k *Packer) Pack(matches []Match) []PackedMatch {
	list := make([]PackedMatch, len(matches))
	for i := range matches {
		m, p := &matches[i], &list[i]
		*p = PackedMatch{Hostnames: m.Hostnames, Footprint: m.Footprint, rank: m.Rank, created: m.Created, from: m.From, rule: m.Rule, index: m.Index}
		p.name, p.path, p.policies = m.Name, m.Path, m.Policies
		if len(m.Backends) == 1 {
			p.cluster, p.weight = m.Backends[0].Cluster, m.Backends[0].Weight
		}
		if !m.OnlyForwards() {
			p.route = k.share(m.Route)
		}
	}
	return list
}

// share returns r without the fields that a [PackedMatch] holds itself. It reuses an equal, recent result.
func (k *Packer) share(r envoy.Route) *envoy.Route {
	r.Name, r.Path, r.Policies = "", envoy.PathMatch{}, nil
	r.Backends = withTarget(r.Backends, "", 0)
	shared := &r
	if i := slices.IndexFunc(k.recent, func(o *envoy.Route) bool { return reflect.DeepEqual(o, shared) }); i >= 0 {
		shared = k.recent[i]
		k.recent = slices.Delete(k.recent, i, i+1)
	}
	k.recent = slices.Insert(k.recent[:min(len(k.recent), recentRoutes-1)], 0, shared)
	return shared
}

// withTarget returns a copy of a single backend with another cluster and weight. It returns other lists unchanged.
func withTarget(backends []envoy.WeightedBackend, cluster string, weight uint32) []envoy.WeightedBackend {
	if len(backends) != 1 {
		return backends
	}
	only := backends[0]
	only.Cluster, only.Weight = cluster, weight
	return []envoy.WeightedBackend{only}
}

// Route returns the match's route. The caller must not modify the values that it points to.
func (p *PackedMatch) Route() envoy.Route {
	if p.route == nil {
		return envoy.Route{Name: p.name, Path: p.path, Backends: []envoy.WeightedBackend{{Cluster: p.cluster, Weight: p.weight}}}
	}
	r := *p.route
	r.Name, r.Path, r.Policies = p.name, p.path, p.policies
	r.Backends = withTarget(r.Backends, p.cluster, p.weight)
	return r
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
