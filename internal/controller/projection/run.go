package projection

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"aether.io/aether/internal/kube/configmap"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/process/backoff"
	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/process/run"
)

// Write backoff and retry limits.
const (
	minRetry     = time.Second // after a failed write
	maxRetry     = 10 * time.Second
	minRestore   = time.Second // when another writer keeps changing the ConfigMap
	maxRestore   = 5 * time.Minute
	maxConflicts = 5 // attempts per write when the resourceVersion is stale
)

// schedule decides when to write next. Only Run uses it.
type schedule struct {
	next     time.Time // earliest time of the next write
	failures int       // consecutive failed writes
	restored time.Time // when another writer's change was last reverted
	reverts  int       // number of reverts in quick succession
}

// nextRestore returns the earliest time to revert another writer's change.
func (p *schedule) nextRestore() time.Time { return p.restored.Add(p.restoreDelay()) }

func (p *schedule) restoreDelay() time.Duration {
	if p.reverts == 0 {
		return 0
	}
	return backoff.Delay(minRestore, maxRestore, p.reverts-1)
}

// restore records that another writer's change was reverted.
func (p *schedule) restore(now time.Time) {
	if now.Sub(p.restored) > 2*p.restoreDelay() {
		p.reverts = 0
	}
	p.reverts++
	p.restored = now
}

// fail records a failure and returns the delay before the next attempt.
func (p *schedule) fail(now time.Time) time.Duration {
	wait := backoff.Jitter(backoff.Delay(minRetry, maxRetry, p.failures), 0.25)
	p.failures++
	p.next = now.Add(wait)
	return wait
}

// Run keeps the ConfigMap up to date until ctx is done. Only the leader calls it. Each call rereads
// the ConfigMap, because another leader may have written it in between.
func (e *Engine) Run(ctx context.Context) error {
	e.start()
	defer e.stop()
	var p schedule
	var failing fault
	return run.Loop(ctx, e.wake, func(ctx context.Context) (again time.Time) {
		due, pending := e.due(&p)
		if !pending || due.After(time.Now()) {
			return due
		}
		isNew, err := e.round(ctx, &p, &failing)
		if ctx.Err() != nil {
			return time.Time{}
		}
		if err == nil {
			p.failures, p.next = 0, time.Now().Add(e.c.Pause)
			return time.Time{}
		}
		wait := p.fail(time.Now())
		if isNew { // log once, not on every retry
			e.c.Log.Error("cannot write the mesh configuration ConfigMap; will retry", logkey.Error, err, logkey.Wait, wait)
		}
		return p.next
	})
}

// start schedules a full resync.
func (e *Engine) start() {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.stale, e.changed = true, true
	e.wake.Send()
}

// stop discards the cached ConfigMap and withdraws all results, which only the leader can know.
func (e *Engine) stop() {
	e.mu.Lock()
	results := e.results
	e.known, e.results = nil, map[object.Key]Result{}
	e.mu.Unlock()
	for k := range results {
		e.c.Forget(k)
	}
}

// due returns the time of the next sync, and whether one is needed.
func (e *Engine) due(p *schedule) (at time.Time, pending bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	switch {
	case !e.complete:
		return time.Time{}, false
	case e.changed || p.failures > 0:
		return p.next, true
	case e.stale:
		if nextRestore := p.nextRestore(); nextRestore.After(p.next) {
			return nextRestore, true
		}
		return p.next, true
	}
	return time.Time{}, false
}

// round updates the ConfigMap if needed and reports each MeshConfig's result. isNew says whether err
// is of a different kind than in the previous round.
func (e *Engine) round(ctx context.Context, p *schedule, failing *fault) (isNew bool, err error) {
	e.mu.Lock()
	changed := e.changed
	e.changed = false
	e.mu.Unlock()
	now, want, wrote, err := e.apply(ctx)
	if err != nil && changed {
		e.mu.Lock()
		e.changed = true
		e.mu.Unlock()
	}
	e.metrics.count(wrote, err)
	if err == nil && wrote && !changed {
		p.restore(time.Now())
		e.c.Log.Info("reverted another writer's change to the mesh configuration ConfigMap", logkey.Object, e.at.String())
	}
	isNew, toReport := failing.next(err)
	if ctx.Err() == nil { // errors caused by shutdown are not reported
		e.reportResults(now, want, toReport)
	}
	return isNew, err
}

// apply writes the desired content and returns the resulting state, or nil if it is unknown.
func (e *Engine) apply(ctx context.Context) (now *configmap.State, want plan, wrote bool, err error) {
	// Only write conflicts are retried here.
	for try := 1; ; try++ {
		now, err = e.read(ctx)
		if err != nil {
			return now, want, false, err
		}
		if want, err = e.plan(*now); err != nil || same(*now, want.text) {
			return now, want, false, err
		}
		e.note(nil) // otherwise Seen would ignore a writer that restores the old content before the response arrives
		next, err := e.c.Storage.Replace(ctx, *now, want.text)
		if err == nil {
			e.note(&next)
			return &next, want, true, nil
		}
		e.mu.Lock()
		e.known, e.stale = now, true // the write may have succeeded despite the error
		e.mu.Unlock()
		if !errors.Is(err, configmap.ErrConflict) || try == maxConflicts {
			return now, want, false, err
		}
	}
}

// read returns the ConfigMap's state, from the cache unless another writer may have changed it.
func (e *Engine) read(ctx context.Context) (*configmap.State, error) {
	e.mu.Lock()
	known, stale := e.known, e.stale
	e.stale = false
	e.mu.Unlock()
	if known != nil && !stale {
		return known, nil
	}
	now, err := e.c.Storage.Get(ctx)
	if err != nil {
		e.mu.Lock()
		e.stale = true
		e.mu.Unlock()
		return known, err
	}
	e.note(&now)
	return &now, nil
}

func (e *Engine) note(s *configmap.State) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.known = s
}

// plan computes the desired content.
func (e *Engine) plan(now configmap.State) (plan, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for ns, n := range e.entries {
		if err := n.render(now.Text[keyOf(e.c.Namespace, ns)]); err != nil {
			return plan{}, fmt.Errorf("MeshConfig of %s: %w", ns, err)
		}
	}
	return choose(e.entries, e.c.Namespace, now.ForeignBytes), nil
}

// reportResults reports the results that changed and withdraws those of deleted MeshConfigs.
func (e *Engine) reportResults(stored *configmap.State, want plan, fault error) {
	v := outcome{at: "ConfigMap " + e.c.Namespace + "/" + e.c.Name, release: e.c.Namespace, known: stored, omitted: map[string]bool{}, total: len(want.text) + len(want.omitted), fault: fault}
	for _, ns := range want.omitted {
		v.omitted[ns] = true
	}
	e.metrics.omitted.Set(float64(len(want.omitted)))
	e.mu.Lock()
	before := e.results
	e.results = v.all(e.entries)
	for k, old := range before { // keep the previous result until the new one is known
		if _, known := e.results[k]; !known && e.entries[k.Namespace] != nil {
			e.results[k] = old
		}
	}
	now := maps.Clone(e.results)
	e.mu.Unlock()
	for _, k := range slices.SortedFunc(maps.Keys(now), object.Key.Compare) {
		if old, known := before[k]; !known || old != now[k] {
			e.c.OnResult(now[k])
		}
	}
	for k := range before {
		if _, still := now[k]; !still {
			e.c.Forget(k)
		}
	}
}
