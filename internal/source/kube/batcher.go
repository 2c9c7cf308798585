package kube

import (
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/process/run"
	"aether.io/aether/internal/routing"
	"aether.io/aether/internal/source"
)

// batcher accumulates the changes from all mirrors into the next batch. It keeps only the latest
// change per key, so its size is bounded by the number of objects.
type batcher struct {
	now       func() time.Time
	wake      run.Signal // signals that collect has work
	retention *retention
	// referencesKnown is closed once every kind that references Secrets or ConfigMaps has been listed.
	referencesKnown chan struct{}

	mu         sync.Mutex // guards the fields below
	epochState epochState
	last       resource.Watermark     // watermark of the last batch
	positions  map[string]uint64      // position of the latest list, event or bookmark
	applied    map[string]uint64      // the same without bookmarks
	fresh      map[watchKey]time.Time // time of the last response on each watch
	watched    map[watchKey]bool      // all active watches
	awaited    map[watchKey]bool      // active watches that have not completed a list
	ready      bool                   // CRDs have been listed, so all initial watches are registered
	changes    map[object.Key]object.Change
	lists      map[object.Kind]uint64    // number of full lists
	failures   map[object.Kind]uint64    // number of failed requests
	problems   map[string]source.Problem // by subject
	faults     map[string]bool           // subjects whose problems are watch or CRD faults
	reported   bool                      // problems have not changed since the last batch
	synced     bool                      // a complete batch has been emitted
	moved      bool                      // the watermark has advanced since the last batch
	noticed    time.Time                 // when the oldest pending change arrived
}

func newBatcher(epoch uint64, now func() time.Time) *batcher {
	return &batcher{
		now: now, wake: run.NewSignal(), epochState: newEpochState(epoch), positions: map[string]uint64{}, applied: map[string]uint64{},
		fresh:   map[watchKey]time.Time{},
		watched: map[watchKey]bool{}, awaited: map[watchKey]bool{}, lists: map[object.Kind]uint64{}, failures: map[object.Kind]uint64{}, faults: map[string]bool{},
		changes: map[object.Key]object.Change{}, problems: map[string]source.Problem{}, reported: true,
		retention: newRetention(), referencesKnown: make(chan struct{}),
	}
}

// bookmark is like add for a position at which no event occurred.
func (in *batcher) bookmark(round uint64, resource, at string) {
	in.mu.Lock()
	defer in.mu.Unlock()
	if to := position(at); to > in.positions[resource] && round == in.epochState.round {
		in.positions[resource], in.moved = to, true
	}
}

// add queues changes and advances the resource's position to at. The position is ignored if it is
// empty or comes from an earlier round.
func (in *batcher) add(round uint64, resource, at string, changes []object.Change) {
	in.mu.Lock()
	defer in.mu.Unlock()
	if to := position(at); to > in.applied[resource] && round == in.epochState.round {
		in.positions[resource], in.applied[resource], in.moved = max(to, in.positions[resource]), to, true
	}
	for _, c := range changes {
		in.changes[c.Key] = c
		in.retention.track(c)
	}
	if len(changes) > 0 {
		in.notify()
	}
}

// listed records that a full list has been added.
func (in *batcher) listed(round uint64, k watchKey) {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.lists[k.Kind]++
	if round != in.epochState.round {
		return
	}
	if in.awaited[k] {
		delete(in.awaited, k)
		in.checkReferences()
		in.notify()
	}
}

// expect registers a watch. The initial sync waits for its first list.
func (in *batcher) expect(k watchKey) {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.watched[k], in.awaited[k] = true, true
}

// forget unregisters a watch whose kind is unavailable.
func (in *batcher) forget(k watchKey) {
	in.mu.Lock()
	defer in.mu.Unlock()
	delete(in.awaited, k)
	delete(in.watched, k)
	in.checkReferences()
	in.notify()
}

// complete records that all initial watches are registered.
func (in *batcher) complete() {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.ready = true
	in.checkReferences()
	in.notify()
}

// checkReferences closes referencesKnown if it is due. The caller must hold mu.
func (in *batcher) checkReferences() {
	for k := range in.awaited {
		if d, _ := routing.Describe(k.Kind); d.Credentials != nil {
			return
		}
	}
	select {
	case <-in.referencesKnown:
	default:
		if in.ready {
			close(in.referencesKnown)
		}
	}
}

// recordResponse records a successful response on a watch.
func (in *batcher) recordResponse(k watchKey) {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.fresh[k] = in.now()
}

// failed counts a failed request.
func (in *batcher) failed(k watchKey) {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.failures[k.Kind]++
}

// clearFreshness stops tracking a stopped watch, so that it is not reported as stalled.
func (in *batcher) clearFreshness(k watchKey) {
	in.mu.Lock()
	defer in.mu.Unlock()
	delete(in.fresh, k)
}

// freshness returns the time since the last response for each kind. With several namespaces it returns
// the longest.
func (in *batcher) freshness() map[object.Kind]time.Duration {
	in.mu.Lock()
	defer in.mu.Unlock()
	out := make(map[object.Kind]time.Duration, len(in.fresh))
	for k, at := range in.fresh {
		out[k.Kind] = max(out[k.Kind], in.now().Sub(at))
	}
	return out
}

// fault is like report, but the problem also counts as a Fault in Health.
func (in *batcher) fault(subject string, s source.Severity, message string) bool {
	in.mu.Lock()
	in.faults[subject] = true
	in.mu.Unlock()
	return in.report(subject, s, message)
}

// report sets the problem of a subject, or clears it if message is empty. It returns whether anything
// changed.
func (in *batcher) report(subject string, s source.Severity, message string) bool {
	in.mu.Lock()
	defer in.mu.Unlock()
	old, known := in.problems[subject]
	switch {
	case message == "" && !known, known && old.Message == message && old.Severity == s:
		return false
	case message == "":
		delete(in.problems, subject)
	default:
		p := source.Problem{Severity: s, Object: subject, Message: message, Since: in.now()}
		if known {
			p.Since = old.Since
		}
		in.problems[subject] = p
	}
	in.reported = false
	in.notify()
	return true
}

// collect returns the next batch, or nil if nothing has changed. A batch may carry only problems or a
// new watermark. Changes are held until every kind has been listed and every referenced object has been
// fetched, because a partial set of objects would produce wrong configuration.
func (in *batcher) collect() *source.Batch {
	in.mu.Lock()
	defer in.mu.Unlock()
	all := in.ready && len(in.awaited) == 0 && in.epochState.known
	if in.epochState.relisting && all {
		in.epochState.relisting, in.moved = false, true
	}
	complete := (in.synced && !in.epochState.relisting || all) && in.retention.complete()
	if in.reported && (!complete || in.synced && !in.moved && len(in.changes) == 0) {
		return nil
	}
	b := &source.Batch{Synced: complete || in.synced, Noticed: in.noticed, Mark: in.last}
	b.Problems = slices.SortedFunc(maps.Values(in.problems), func(a, b source.Problem) int { return strings.Compare(a.String(), b.String()) })
	if complete {
		b.Mark = resource.Watermark{Epoch: in.epochState.epoch, Positions: maps.Clone(in.applied), Bookmarks: maps.Clone(in.positions)}
		in.last = b.Mark
		b.Changes = slices.SortedFunc(maps.Values(in.changes), func(a, b object.Change) int { return a.Key.Compare(b.Key) })
		in.changes = map[object.Key]object.Change{} // a cleared map would keep the size of the largest batch, and its cost to scan
		in.moved = false
	}
	in.reported, in.synced, in.noticed = true, b.Synced, time.Time{}
	return b
}

// notify wakes the goroutine that calls collect. The caller must hold mu.
func (in *batcher) notify() {
	if in.noticed.IsZero() {
		in.noticed = in.now()
	}
	in.recheck()
}

// recheck wakes the goroutine that calls collect, without recording a change.
func (in *batcher) recheck() { in.wake.Send() }
