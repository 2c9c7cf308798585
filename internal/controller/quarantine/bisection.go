package quarantine

import (
	"maps"
	"slices"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/routing"
)

// bisection is the search for bad routes in one resource. The first probe omits all suspects. Once it
// is accepted, the suspects are added back in halves, one probe each. When a single route is rejected,
// its earlier versions are probed, newest first.
type bisection struct {
	target   resource.Name
	content  resource.Hash // hash of the rejected resource
	routes   []object.Key  // its routes that were not already quarantined, sorted
	suspects map[object.Key]history
	groups   [][]object.Key // groups of suspects still to probe
	probing  []object.Key   // suspects added back in the current probe; nil in the first
	detail   string         // Envoy's error message for the bad route
	earlier  history        // earlier versions of the bad route still to probe
	found    bool           // at least one route was quarantined
}

// start begins bisecting a rejected resource and reports whether it has any suspects. The suspects are
// the routes with unconfirmed changes, or all routes if none changed.
func (c *Bisector) start(r *resource.Resource) bool {
	t := &bisection{target: r.Name, content: r.Hash, suspects: map[object.Key]history{}}
	for _, k := range routesOf(r) {
		if _, quarantined := c.entries[k]; quarantined {
			continue
		}
		t.routes = append(t.routes, k)
		if h, changed := c.unconfirmed[r.Name][k]; changed {
			t.suspects[k] = h
		}
	}
	t.regroup()
	if len(t.suspects) == 0 && !t.widen() {
		return false
	}
	c.running = t
	return true
}

// widen makes every route a suspect and reports whether that added any. The added routes have no known
// earlier version.
func (t *bisection) widen() bool {
	if len(t.suspects) == len(t.routes) {
		return false
	}
	for _, k := range t.routes {
		if _, known := t.suspects[k]; !known {
			t.suspects[k] = nil
		}
	}
	t.regroup()
	return true
}

// regroup puts routes before policies, because a policy has no effect on a probe without its routes.
func (t *bisection) regroup() {
	var routes, policies []object.Key
	for _, k := range slices.SortedFunc(maps.Keys(t.suspects), object.Key.Compare) {
		if routing.IsRoutePolicy(k.Kind) {
			policies = append(policies, k)
		} else {
			routes = append(routes, k)
		}
	}
	t.groups = halves(append(routes, policies...))
}

// held returns the version of each suspect to substitute in the probe. Nil omits the route.
func (t *bisection) held() map[object.Key]object.Object {
	out := make(map[object.Key]object.Object, len(t.suspects))
	for k := range t.suspects {
		out[k] = nil
	}
	for _, k := range t.probing {
		delete(out, k)
		if len(t.earlier) > 0 {
			out[k] = t.earlier[len(t.earlier)-1]
		}
	}
	return out
}

// halves splits a group in two. A group of one is returned as is.
func halves(keys []object.Key) [][]object.Key {
	if len(keys) < 2 {
		return [][]object.Key{keys}
	}
	return [][]object.Key{keys[:len(keys)/2], keys[len(keys)/2:]}
}
