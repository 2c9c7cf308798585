package kube

import (
	"strconv"
	"sync"

	"k8s.io/client-go/tools/cache"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/process/run"
	"aether.io/aether/internal/source"
	"aether.io/aether/internal/source/validate"
)

// mirror is a reflector store that holds the last known objects of one watch and sends their changes
// to the batcher.
//
// Deleting a CRD deletes all its objects, and those events may arrive before the CRD's own. So the
// deletion of a custom resource stays pending, and the object stays in effect, until the CRD is
// confirmed to exist (ADR 0023).
type mirror struct {
	kind        kind
	batcher     *batcher
	seen        func(object.Key, object.Object) // may be nil
	lastGood    *lastGood
	confirmWake run.Signal // wakes confirmDeletions

	mu      sync.Mutex                   // guards the fields below
	objects map[object.Key]object.Object // trimmed objects, valid or not; updates to unused fields do not replace them
	// fallback holds the last good version of each currently invalid object, or nil if it has none.
	fallback map[object.Key]object.Object
	pending  map[object.Key]uint64 // sequence number of each unconfirmed deletion
	number   uint64
	// listPending is true if a list has arrived but is not yet reported to the batcher.
	listPending bool
	round       uint64 // the round in which the reflector started
	reached     string // highest resourceVersion seen, including pending deletions
}

var (
	_ cache.TransformingStore      = (*mirror)(nil)
	_ cache.ReflectorBookmarkStore = (*mirror)(nil)
)

func newMirror(k kind, in *batcher, seen func(object.Key, object.Object), p *lastGood) *mirror {
	return &mirror{
		kind: k, batcher: in, seen: seen, lastGood: p, confirmWake: run.NewSignal(),
		objects: map[object.Key]object.Object{}, fallback: map[object.Key]object.Object{}, pending: map[object.Key]uint64{},
	}
}

// Add stores a new object.
func (m *mirror) Add(o any) error { return m.Update(o) }

// Update stores the latest version of an object.
func (m *mirror) Update(o any) error {
	v, err := m.receive(o)
	if err != nil {
		return err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.advance(v.version, m.set(nil, v))
	m.batcher.retention.stored(v)
	m.reportListed()
	return nil
}

// Delete removes a built-in object, or marks a custom resource as pending deletion.
func (m *mirror) Delete(o any) error {
	obj, _, err := m.read(o)
	if err != nil {
		return err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.advance(obj.GetResourceVersion(), m.remove(nil, m.key(obj)))
	m.batcher.retention.deleted(m.key(obj))
	return nil
}

// Replace applies a full list that was read at resourceVersion at.
func (m *mirror) Replace(list []any, at string) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	var changes []object.Change
	present := make(map[object.Key]*received, len(list))
	for _, o := range list {
		v, err := m.receive(o)
		if err != nil {
			return err
		}
		present[v.key] = v
		changes = m.set(changes, v)
	}
	for k := range m.objects {
		if present[k] == nil {
			changes = m.remove(changes, k)
		}
	}
	m.reached = at // may be lower than before, after an etcd restore
	m.advance(at, changes)
	m.batcher.retention.listed(m.kind.watchKey(), present)
	m.listPending = true
	m.reportListed()
	return nil
}

// Bookmark advances the position without changing any object.
func (m *mirror) Bookmark(at string) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if len(m.pending) > 0 {
		m.advance(at, nil) // withholds the position
	} else {
		m.batcher.bookmark(m.round, m.kind.positionKey(), at)
	}
	return nil
}

// advance sends changes and their position to the batcher. It withholds the position while a deletion
// is pending, because a position promises that all earlier events are applied. The caller must hold
// mu.
func (m *mirror) advance(at string, changes []object.Change) {
	if position(at) > position(m.reached) {
		m.reached = at
	}
	if len(m.pending) > 0 {
		at = ""
	}
	m.batcher.add(m.round, m.kind.positionKey(), at, changes)
}

// reportListed marks the last list as complete once no deletion is pending. The caller must hold mu.
func (m *mirror) reportListed() {
	if m.listPending && len(m.pending) == 0 {
		m.listPending = false
		m.batcher.listed(m.round, m.kind.watchKey())
	}
}

// setRound records the round of a newly created reflector.
func (m *mirror) setRound(round uint64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.round = round
}

// Resync implements cache.ReflectorStore and does nothing.
func (m *mirror) Resync() error { return nil }

// set stores an object and appends a change if the trimmed object differs. Most updates touch only the
// status and produce none. If the object is invalid or undecodable, the change carries its last good
// version (ADR 0016). A skipped version leaves any earlier one in place, to be replaced before use.
func (m *mirror) set(changes []object.Change, v *received) []object.Change {
	k, o, reason := v.key, v.object, v.reason
	if o == nil {
		return changes
	}
	delete(m.pending, k)
	old, known := m.objects[k]
	if known && same(old, o) {
		return changes // keep the emitted pointer instead of a second copy
	}
	m.objects[k] = o
	if reason == "" {
		reason = validate.Problem(o)
	}
	if m.kind.custom() {
		m.batcher.report(k.String(), source.Refused, reason)
	} // invalid Secrets and ConfigMaps are common, so only objects that reference them report it
	if reason == "" {
		m.clearFallback(k)
		return append(changes, object.Change{Key: k, Object: o})
	}
	if m.kind.FailClosed { // o is a stand-in
		m.fallback[k] = o
	} else if _, already := m.fallback[k]; !already {
		if !known {
			old = m.lastGood.get(k, o.GetUID())
		}
		m.fallback[k] = old
		m.lastGood.set(k, old)
	}
	return append(changes, object.Change{Key: k, Object: m.fallback[k], Rejection: reason, Generation: o.GetGeneration(), UID: o.GetUID()})
}

// remove appends the deletion of an object. For a known custom resource it only marks the deletion as
// pending.
func (m *mirror) remove(changes []object.Change, k object.Key) []object.Change {
	if !m.kind.custom() || m.objects[k] == nil {
		return append(changes, m.drop(k))
	}
	m.number++
	m.pending[k] = m.number
	m.confirmWake.Send()
	return changes
}

// drop deletes an object and its problem, and returns the change.
func (m *mirror) drop(k object.Key) object.Change {
	delete(m.objects, k)
	if m.clearFallback(k) {
		m.batcher.report(k.String(), "", "")
	}
	return object.Change{Key: k}
}

// clearFallback discards an object's last good version. It reports whether the object was invalid.
func (m *mirror) clearFallback(k object.Key) bool {
	_, was := m.fallback[k]
	if was {
		delete(m.fallback, k)
		m.lastGood.set(k, nil)
	}
	return was
}

func (m *mirror) key(o object.Object) object.Key {
	return object.Key{Kind: m.kind.Name, Namespace: o.GetNamespace(), Name: o.GetName()}
}

// same reports whether two objects are equal apart from their resourceVersion. It modifies b
// temporarily, so b must not be shared with other goroutines.
func same(a, b object.Object) bool {
	if a.GetUID() != b.GetUID() || a.GetGeneration() != b.GetGeneration() {
		return false
	}
	version := b.GetResourceVersion()
	b.SetResourceVersion(a.GetResourceVersion())
	defer b.SetResourceVersion(version)
	return object.SemanticEqual(a, b)
}

// position parses a resourceVersion, and returns 0 if it is not a number. The numbers are comparable
// within one resource type (KEP-5504).
func position(resourceVersion string) uint64 {
	n, err := strconv.ParseUint(resourceVersion, 10, 64)
	if err != nil {
		return 0
	}
	return n
}
