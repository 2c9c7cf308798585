package plan

import (
	"cmp"
	"maps"
	"slices"

	"aether.io/aether/internal/model/resource"
)

// unit is a part of the plan that is recomputed as a whole.
type unit struct {
	kind unitKind
	name resource.Name // has a type only for controllerUnit
}

type unitKind uint8

// The kinds of units, in order of precedence.
const (
	controllerUnit unitKind = iota // one Envoy resource of the Mesh scope
	nodeUnit
	podUnit
	serviceUnit
	peerUnit
	externalUnit // a Service at its load balancer and node ports, which must not replace a cluster IP
	topologyUnit
	clusterPodUnit
)

func unitOf(kind unitKind, name string) unit { return unit{kind, resource.Name{Name: name}} }

func (u unit) compare(o unit) int { return cmp.Or(cmp.Compare(u.kind, o.kind), u.name.Compare(o.name)) }

func (u unit) String() string {
	return [...]string{"resource", "node", "sandbox", "Service", "peer", "external addresses of Service", "addresses of node", "pod address"}[u.kind] + " " + u.name.Name
}

// output is the result of one unit.
type output struct {
	resources    []*resource.Resource
	destinations map[Destination][]resource.Name // with the resources that each needs
}

// table merges the outputs of units. Several units can produce one key: the controller's route scope
// replaces a default scope, and two Services briefly share a cluster IP when it is reused. The unit
// that sorts first wins, so the result does not depend on the order of updates.
type table[K comparable, V any] struct {
	keys    map[unit][]K
	offers  map[K][]offer[V]
	touched map[K]bool
	current map[K]V // as of the last commit
}

// offer is one unit's value for a key.
type offer[V any] struct {
	unit  unit
	value V
}

// edit is the value of a key before and after a commit. The two may be equal.
type edit[V any] struct {
	old, now        V
	existed, exists bool
}

func newTable[K comparable, V any]() table[K, V] {
	return table[K, V]{keys: map[unit][]K{}, offers: map[K][]offer[V]{}, touched: map[K]bool{}, current: map[K]V{}}
}

// set replaces the output of a unit. It does not keep values: most units have one key, and a map for each
// would take more memory than the resources.
func (t *table[K, V]) set(u unit, values map[K]V) {
	for _, k := range t.keys[u] {
		t.offers[k] = slices.DeleteFunc(t.offers[k], func(o offer[V]) bool { return o.unit == u })
		t.touched[k] = true
	}
	for k, v := range values {
		t.offers[k] = append(t.offers[k], offer[V]{u, v})
		t.touched[k] = true
	}
	if t.keys[u] = slices.Collect(maps.Keys(values)); len(values) == 0 {
		delete(t.keys, u)
	}
}

// commit updates the current values, and returns the keys that were set or removed since the last commit.
func (t *table[K, V]) commit() map[K]edit[V] {
	edits := make(map[K]edit[V], len(t.touched))
	for k := range t.touched {
		var e edit[V]
		e.old, e.existed = t.current[k]
		if offers := t.offers[k]; len(offers) > 0 {
			e.now, e.exists = slices.MinFunc(offers, func(a, b offer[V]) int { return a.unit.compare(b.unit) }).value, true
			t.current[k] = e.now
		} else {
			delete(t.current, k)
			delete(t.offers, k)
		}
		if e.existed || e.exists {
			edits[k] = e
		}
	}
	t.touched = map[K]bool{} // iterating over a cleared map would cost as much as its largest size
	return edits
}
