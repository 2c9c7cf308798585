package route

import (
	"cmp"
	"fmt"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/hostname"
)

// occupancy records the hostnames of the routes admitted so far. It finds an overlap, including
// one through a wildcard, without comparing every pair of routes.
type occupancy struct {
	kinds  Kinds
	routes map[slot]object.Key // the first route that took each slot
}

// slot states how routes of one kind relate to a hostname.
type slot struct {
	listenerHost
	relation relation
	kind     object.Kind
}

// relation is a route's relation to a hostname. Two routes overlap if their relations to the same
// hostname are each other's negation.
type relation int8

const (
	serves      relation = 0  // the route serves the hostname itself
	coversBelow relation = 1  // the route lists the wildcard, and so covers the names under it
	servesBelow relation = -1 // the route serves a name under the wildcard
)

func (c contender) slots(h listenerHost) []slot {
	out := []slot{{h, serves, c.route.Kind}}
	if c.listed && hostname.IsWildcard(h.host) {
		out = append(out, slot{h, coversBelow, c.route.Kind})
	}
	for _, w := range h.wildcards() {
		out = append(out, slot{w, servesBelow, c.route.Kind})
	}
	return out
}

func (o occupancy) add(c contender) {
	for _, h := range c.hosts {
		for _, s := range c.slots(h) {
			o.routes[s] = cmp.Or(o.routes[s], c.route)
		}
	}
}

// conflict returns a problem if an admitted route of another kind overlaps the contender.
func (o occupancy) conflict(c contender) condition.Problem {
	for _, h := range c.hosts {
		for _, s := range c.slots(h) {
			for _, other := range o.kinds {
				if winner, taken := o.routes[slot{s.listenerHost, -s.relation, other.Kind}]; taken && other.Kind != s.kind {
					return conflictProblem(c.route, winner, h)
				}
			}
		}
	}
	return condition.Problem{}
}

// conflictProblem names the winner only within a namespace, because the owner of the rejected
// route may lack permission to see other namespaces.
func conflictProblem(loser, winner object.Key, h listenerHost) condition.Problem {
	name := fmt.Sprintf("a route of kind %s in another namespace", winner.Kind)
	if winner.Namespace == loser.Namespace {
		name = winner.String()
	}
	return condition.Problemf(ReasonHostnameConflict,
		"hostname %q on listener %s overlaps with %s, which takes precedence; use a different hostname, or select a different listener with sectionName",
		h.host, h.listener, name)
}
