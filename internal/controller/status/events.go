package status

import (
	"maps"
	"slices"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/sets"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/routing"
	"aether.io/aether/internal/routing/condition"
)

// Update takes changed statuses from the routing graph. The first call must include every object.
// Publish the corresponding resources first, so that the Observer reports on their new versions.
func (e *Engine) Update(statuses []routing.Status) {
	now, positions := e.c.Now(), e.positions(statuses)
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, s := range statuses {
		en := e.entries[s.Key]
		if en == nil {
			en = newEntry(s.Key.Kind)
			e.entries[s.Key] = en
		}
		if s.Key.Kind == object.MeshConfig {
			e.trackRollout(en, s, positions, now)
		}
		edited := en.desired.UID != s.UID || en.desired.Generation != s.Generation
		en.inherited = !e.synced || en.inherited && !edited
		en.desired, en.orphan = s, false
		if en.waitUntil.IsZero() {
			en.waitUntil = now.Add(e.rolloutWait(s.Key.Kind, len(statuses)))
		}
		e.enqueue(en)
	}
	e.synced = true
	e.wake.Send()
}

// SetQuarantined replaces the set of quarantined objects. Each message explains the rejection and names the
// version in effect.
func (e *Engine) SetQuarantined(quarantined map[object.Key]string) {
	replace(e, &e.quarantined, quarantined)
}

// SetInfraProblems replaces the set of Gateways that have an infrastructure problem, such as no free port.
func (e *Engine) SetInfraProblems(problems map[object.Key]condition.Problem) {
	replace(e, &e.infraProblems, problems)
}

// replace sets one of the engine's maps and queues the objects whose value changed.
func replace[V comparable](e *Engine, field *map[object.Key]V, next map[object.Key]V) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, m := range []map[object.Key]V{*field, next} {
		for k := range m {
			if en := e.entries[k]; en != nil && (*field)[k] != next[k] {
				e.enqueue(en)
			}
		}
	}
	*field = maps.Clone(next)
}

// Rewrite passes every status to the sink again. Call it when the sink may have lost data.
func (e *Engine) Rewrite() {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.forceAll()
}

// SetLeader sets whether this replica writes statuses, which it does by default. A follower computes
// statuses but starts no writes. A new leader rewrites them all, since another may have changed them.
func (e *Engine) SetLeader(leads bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if leads && e.follower {
		e.electedAt = e.c.Now()
		for _, en := range e.entries {
			en.inherited = true
		}
		e.forceAll()
	}
	e.follower = !leads
	e.wake.Send()
}

// forceAll queues a write of every status. The caller holds mu.
func (e *Engine) forceAll() {
	for _, en := range e.entries {
		en.force = true
		e.enqueue(en)
	}
}

// ObserveStored reports a watch event from the sink. The caller says whether the stored status has any of
// Aether's fields (ours) and whether it matches a given document (shows). The engine restores a
// status that another writer changed, and removes one that an earlier process left behind.
// An event that predates the latest write costs one extra read.
func (e *Engine) ObserveStored(k object.Key, uid types.UID, ours bool, shows func(Document) bool) {
	e.mu.Lock()
	en := e.entries[k]
	if en == nil && ours {
		en = newEntry(k.Kind)
		en.orphan = true
		e.entries[k] = en
	}
	var expected []*Document
	switch {
	case en == nil:
	case en.orphan && ours:
		en.desired = routing.Status{Key: k, UID: uid}
		e.enqueue(en)
	case en.orphan:
		e.queue.remove(en)
		e.forgetIfIdle(en)
	case en.written != nil || en.inFlight != nil:
		expected = []*Document{en.written, en.inFlight}
	}
	e.mu.Unlock()

	// A different UID means that the object was recreated, which Update will report.
	matches := func(d *Document) bool { return d != nil && (d.UID != uid || shows(*d)) }
	if expected == nil || slices.ContainsFunc(expected, matches) {
		return
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.entries[k] == en {
		en.lost = true
		e.enqueue(en)
	}
}

// ProxiesChanged reports that the state of proxies or their pods has changed.
func (e *Engine) ProxiesChanged() {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.proxiesChanged = true
	e.wake.Send()
}

// RejectionsChanged reports that proxies have started or stopped rejecting the named resources.
func (e *Engine) RejectionsChanged(names []resource.Name) {
	changed := sets.New(names...)
	e.enqueueRequiring(func(r routing.Requirement) bool { return changed.HasAny(r.Resources...) })
}

// PortsChanged reports that a proxy has bound or lost a port.
func (e *Engine) PortsChanged() {
	e.enqueueRequiring(func(r routing.Requirement) bool { return r.Port != 0 })
}

// enqueueRequiring queues every object with a matching requirement. Rejections and port changes
// are rare, so it scans all entries instead of maintaining an index.
func (e *Engine) enqueueRequiring(match func(routing.Requirement) bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, en := range e.entries {
		if slices.ContainsFunc(en.desired.Requirements, match) {
			e.enqueue(en)
		}
	}
}
