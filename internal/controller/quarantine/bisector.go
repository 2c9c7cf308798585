// Package quarantine finds the route that makes Envoy reject a resource shared by several routes, so
// that one bad route does not block updates to the others.
//
// A [Bisector] receives object changes and rejections. It produces quarantine entries, which pin
// routes to an earlier version, and probes, which describe a copy of the resource that receives no
// traffic. The caller builds and publishes both. A route that is not quarantined is only ever removed
// from a probe. The package uses no I/O and no clock.
//
// The policies in a route scope are treated like its routes, except that one that fails closed is never
// pinned to an earlier version. BackendTLSPolicies are not quarantined. A cluster depends on at most one,
// so there is nothing to bisect, and omitting that policy would send traffic in plaintext.
package quarantine

import (
	"maps"
	"slices"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/routing"
)

// Answer summarizes how proxies responded to a resource's current content.
type Answer uint8

// Answer values.
const (
	Pending  Answer = iota
	Accepted        // all proxies accepted it
	Rejected        // all proxies rejected it, so the resource is at fault
	Mixed           // some accepted it, so the proxies that rejected it are at fault
)

// Ask returns the proxies' answer for a resource and, after a rejection, Envoy's error message. A
// resource that does not exist counts as accepted.
type Ask func(resource.Name) (Answer, string)

// Edit holds an object before and after a change. Nil means that it does not exist.
type Edit struct{ Before, After object.Object }

// Bisector decides which routes to quarantine. It is not safe for concurrent use.
type Bisector struct {
	newest func(object.Key) object.Object

	// unconfirmed holds, for each shared resource awaiting acceptance, the routes that changed since
	// the resource was last accepted.
	unconfirmed map[resource.Name]map[object.Key]history
	entries     map[object.Key]Entry
	queue       []*resource.Resource // rejected resources waiting to be bisected
	running     *bisection
	// unexplained holds the hashes of rejected resources in which bisection found no bad route. The
	// same content is not bisected again.
	unexplained map[resource.Name]resource.Hash
}

// New returns a Bisector with no entries. newest returns the latest version of an object, even a
// quarantined one, or nil if the object does not exist.
func New(newest func(object.Key) object.Object) *Bisector {
	return &Bisector{
		newest: newest, unconfirmed: map[resource.Name]map[object.Key]history{}, entries: map[object.Key]Entry{}, unexplained: map[resource.Name]resource.Hash{},
	}
}

// Restore adds the entries that a previous process saved. Call it before the first Changed, which
// drops the entries of objects whose content has changed since.
func (c *Bisector) Restore(quarantined map[object.Key]Entry) { maps.Copy(c.entries, quarantined) }

// Prune drops the entries of objects that no longer exist. Call it after the initial sync.
func (c *Bisector) Prune() {
	maps.DeleteFunc(c.entries, func(k object.Key, _ Entry) bool { return c.newest(k) == nil })
}

// Entries returns a copy of the quarantine entries.
func (c *Bisector) Entries() map[object.Key]Entry { return maps.Clone(c.entries) }

// Probe returns the resource being bisected and the object versions to substitute in its probe copy.
// ok is false if no bisection is running.
func (c *Bisector) Probe() (target resource.Name, held map[object.Key]object.Object, ok bool) {
	if c.running == nil {
		return resource.Name{}, nil, false
	}
	held = map[object.Key]object.Object{}
	for k, v := range c.entries {
		held[k] = v.Fallback
	}
	maps.Copy(held, c.running.held())
	return c.running.target, held, true
}

// Bisecting reports whether a bisection of the resource is running or queued.
func (c *Bisector) Bisecting(n resource.Name) bool {
	return c.running != nil && (c.running.target == n || c.queued(n) >= 0)
}

// Changed records object changes and releases quarantined objects whose content changed. It returns
// the versions that were in effect before, to be passed to Rebuilt.
func (c *Bisector) Changed(edits map[object.Key]Edit) (before map[object.Key]object.Object) {
	before = make(map[object.Key]object.Object, len(edits))
	for k, e := range edits {
		before[k] = e.Before
		v, quarantined := c.entries[k]
		if !quarantined {
			continue
		}
		before[k] = v.Fallback
		if e.After == nil || ContentOf(e.After) != v.Content {
			delete(c.entries, k)
		}
	}
	return before
}

// Rebuilt records the resources that were rebuilt for the edits passed to Changed.
func (c *Bisector) Rebuilt(rebuilt []*resource.Resource, before map[object.Key]object.Object) {
	for _, r := range rebuilt {
		if c.running != nil && c.running.target == r.Name {
			c.running = nil // the content being bisected is obsolete
		}
		c.suspect(r, before)
	}
}

// suspect records which routes of a rebuilt resource changed.
func (c *Bisector) suspect(r *resource.Resource, before map[object.Key]object.Object) {
	routes := routesOf(r)
	if !IsShared(r) {
		delete(c.unconfirmed, r.Name)
		return
	}
	for _, k := range routes {
		old, changed := before[k]
		if _, quarantined := c.entries[k]; !changed || quarantined {
			continue
		}
		if c.unconfirmed[r.Name] == nil {
			c.unconfirmed[r.Name] = map[object.Key]history{}
		}
		c.unconfirmed[r.Name][k] = c.unconfirmed[r.Name][k].with(old)
		delete(c.unexplained, r.Name)
	}
	present := make(map[object.Key]bool, len(routes))
	for _, k := range routes {
		present[k] = true
	}
	// A fallback must not bring back a route that has left r.
	maps.DeleteFunc(c.unconfirmed[r.Name], func(k object.Key, _ history) bool {
		_, changed := before[k]
		return changed && !present[k]
	})
}

// IsShared reports whether one route could block r for others. That needs a second route, unless r is the
// route scope of a Service and the route is in another namespace: r then also serves the callers that the
// route does not apply to.
func IsShared(r *resource.Resource) bool {
	routes := routesOf(r)
	if len(routes) != 1 {
		return len(routes) > 1
	}
	return slices.ContainsFunc(r.Origin, func(k object.Key) bool { return k.Kind == object.Service && k.Namespace != routes[0].Namespace })
}

// routesOf returns the Ingresses and routes that contribute to r and, if r is a route scope, their policies.
func routesOf(r *resource.Resource) []object.Key {
	var routes []object.Key
	for _, k := range r.Origin {
		kind, _ := routing.Describe(k.Kind)
		if kind.RoutesTraffic() || r.TypeURL == envoy.ScopedRouteType && routing.IsRoutePolicy(k.Kind) {
			routes = append(routes, k)
		}
	}
	return routes
}

// NoteRejected queues r for bisection after proxies rejected its current content.
func (c *Bisector) NoteRejected(r *resource.Resource) {
	if content, known := c.unexplained[r.Name]; known && content == r.Hash {
		return
	}
	switch i := c.queued(r.Name); {
	case !IsShared(r), c.running != nil && c.running.target == r.Name:
	case i >= 0:
		c.queue[i] = r
	default:
		c.queue = append(c.queue, r)
	}
}

func (c *Bisector) queued(n resource.Name) int {
	return slices.IndexFunc(c.queue, func(q *resource.Resource) bool { return q.Name == n })
}

// Step advances the bisection using the proxies' answers for the original resources and for the probe,
// which is looked up by the original's name. It reports whether the entries or the probe may have
// changed. If so, publish them and call Step again.
func (c *Bisector) Step(original, probe Ask) bool {
	for n := range c.unconfirmed {
		if a, _ := original(n); a == Accepted {
			delete(c.unconfirmed, n)
		}
	}
	if c.running != nil {
		if a, _ := original(c.running.target); a == Accepted || a == Mixed {
			c.running = nil // a proxy has accepted the original
			return true
		}
		return c.try(probe)
	}
	for len(c.queue) > 0 {
		next := c.queue[0]
		c.queue = c.queue[1:]
		if a, _ := original(next.Name); a == Rejected && c.start(next) {
			return true
		}
	}
	return false
}

// try advances the running bisection by one answer.
func (c *Bisector) try(probe Ask) bool {
	t := c.running
	a, detail := probe(t.target)
	switch {
	case a == Pending:
		return false
	case len(t.earlier) > 0 && a == Rejected:
		if t.earlier = t.earlier[:len(t.earlier)-1]; len(t.earlier) > 0 {
			return true
		}
		c.quarantine(t, nil)
	case len(t.earlier) > 0:
		c.quarantine(t, t.earlier[len(t.earlier)-1])
	case a == Rejected && t.probing == nil:
		if !t.widen() {
			c.close(t)
		}
		return true
	case a == Rejected && len(t.probing) > 1:
		t.groups = append(halves(t.probing), t.groups...)
	case a == Rejected:
		t.detail = detail
		if kind, _ := routing.Describe(t.probing[0].Kind); !kind.FailClosed {
			t.earlier = t.suspects[t.probing[0]].versions()
		}
		if len(t.earlier) > 0 {
			return true
		}
		c.quarantine(t, nil)
	default: // a proxy accepted these routes, so a restarted bisection can skip them too
		for _, k := range t.probing {
			delete(t.suspects, k)
			delete(c.unconfirmed[t.target], k)
		}
	}
	t.probing = nil
	if len(t.groups) == 0 {
		c.close(t)
		return true
	}
	// Probe even the last remaining group. Elimination identifies it as bad only in some cases, and
	// proof costs a single round trip.
	t.probing, t.groups = t.groups[0], t.groups[1:]
	return true
}

// quarantine adds an entry for the one route being probed.
func (c *Bisector) quarantine(t *bisection, fallback object.Object) {
	k := t.probing[0]
	c.entries[k] = Entry{Content: ContentOf(c.newest(k)), Fallback: fallback, Resource: t.target, Detail: t.detail}
	delete(t.suspects, k)
	t.earlier, t.found = nil, true
}

// close ends a completed bisection.
func (c *Bisector) close(t *bisection) {
	c.running = nil
	delete(c.unconfirmed, t.target)
	if !t.found {
		c.unexplained[t.target] = t.content
	}
}
