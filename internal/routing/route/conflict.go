package route

import (
	"cmp"
	"maps"
	"slices"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/hostname"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
)

// conflicts keeps routes of different kinds from sharing a hostname on a listener
// (GRPCRouteSpec.hostnames). The older route wins.
//
// Each hostname is checked on its own, and only contested hostnames reach the per-Gateway
// resolution. A route that conflicts with no other therefore costs no work per Gateway.
type conflicts struct {
	kinds     Kinds
	claims    incremental.Group[listenerHost, claimant, claim]
	contested incremental.Group[key.Name, listenerHost, none]       // by Gateway
	losers    incremental.Group[object.Key, int, condition.Problem] // by route and binding index
	// wildcardKinds holds the kinds that list a wildcard. It shields the hostnames under the
	// wildcard from changes to individual routes.
	wildcardKinds *incremental.Collection[listenerHost, map[object.Kind]bool]
}

// listenerHost is a hostname or wildcard on one listener.
type listenerHost struct {
	gateway  key.Name
	listener string
	host     string
}

// wildcards returns the wildcards that cover h on the same listener, excluding h itself.
func (h listenerHost) wildcards() []listenerHost {
	var out []listenerHost
	for _, pattern := range hostname.Patterns(h.host)[1:] {
		if pattern != hostname.Any { // no route can list it
			out = append(out, listenerHost{h.gateway, h.listener, pattern})
		}
	}
	return out
}

// claimant is one binding of a route.
type claimant struct {
	route   object.Key
	binding int
}

type claim struct {
	created int64 // Unix seconds
	// listed is false for a route without hostnames. Such a route is its listener's default: it
	// claims the listener's own hostname, but not the more specific names under it.
	listed bool
}

func newConflicts(s *incremental.Graph, kinds Kinds) *conflicts {
	x := &conflicts{kinds: kinds}
	x.wildcardKinds = incremental.NewCollection(s, func(c *incremental.Node, h listenerHost) map[object.Kind]bool {
		kinds := map[object.Kind]bool{}
		for who, claim := range x.claims.All(c, h) {
			if claim.listed {
				kinds[who.route.Kind] = true
			}
		}
		return kinds
	})
	x.claims.PinKeys(incremental.NewCollection(s, x.detect))
	x.contested.PinKeys(incremental.NewCollection(s, x.resolve))
	return x
}

// detect marks a hostname as contested if more than one kind claims or covers it.
func (x *conflicts) detect(c *incremental.Node, h listenerHost) none {
	kinds := map[object.Kind]bool{}
	for who := range x.claims.Each(c, h) {
		kinds[who.route.Kind] = true
	}
	for _, w := range h.wildcards() {
		maps.Copy(kinds, x.wildcardKinds.Get(c, w))
	}
	if len(kinds) > 1 {
		x.contested.Put(c, h.gateway, h, none{})
	}
	return none{}
}

// contender is a binding and its contested hostnames.
type contender struct {
	claimant
	claim
	hosts []listenerHost
}

// resolve admits a Gateway's contenders from oldest to newest. A rejected route holds none of its
// hostnames, so it cannot displace a third route.
func (x *conflicts) resolve(c *incremental.Node, gw key.Name) none {
	taken := occupancy{kinds: x.kinds, routes: map[slot]object.Key{}}
	for _, next := range x.contenders(c, gw) {
		if problem := taken.conflict(next); !problem.IsZero() {
			x.losers.Put(c, next.route, next.binding, problem)
			continue
		}
		taken.add(next)
	}
	return none{}
}

// contenders returns the bindings that claim or cover a contested hostname, in order of precedence.
func (x *conflicts) contenders(c *incremental.Node, gw key.Name) []contender {
	hosts := map[listenerHost]none{}
	for h := range x.contested.All(c, gw) {
		for _, related := range append(h.wildcards(), h) {
			hosts[related] = none{}
		}
	}
	found := map[claimant]contender{}
	for _, h := range key.Sorted(hosts, func(a, b listenerHost) int {
		return cmp.Or(cmp.Compare(a.listener, b.listener), cmp.Compare(a.host, b.host))
	}) {
		for who, claim := range x.claims.All(c, h) {
			found[who] = contender{who, claim, append(found[who].hosts, h)}
		}
	}
	return slices.SortedFunc(maps.Values(found), func(a, b contender) int {
		return cmp.Or(
			cmp.Compare(a.created, b.created),
			cmp.Compare(a.route.Namespace+"/"+a.route.Name, b.route.Namespace+"/"+b.route.Name),
			cmp.Compare(x.kinds.index(a.route.Kind), x.kinds.index(b.route.Kind)),
			cmp.Compare(a.binding, b.binding),
		)
	})
}
