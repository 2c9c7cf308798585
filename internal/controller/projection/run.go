package projection

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"aether.io/aether/internal/kube/configmap"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/process/run"
)

// Write backoff and retry limits.
const (
	firstRetry = time.Second // after a failed write
	lastRetry  = 10 * time.Second
	firstTruce = time.Second // when another writer keeps changing the ConfigMap
	lastTruce  = 5 * time.Minute
	maxMoved   = 5 // attempts per write when the resourceVersion is stale
)

// schedule decides when to write next. Only Run uses it.
type pace struct {
	next     time.Time // earliest time of the next write
	failures int       // consecutive failed writes
	restored time.Time // when another writer's change was last reverted
	quarrels int       // number of reverts in quick succession
}

// nextRestore returns the earliest time to revert another writer's change.
func (p *pace) peace() time.Time { return p.restored.Add(p.truce()) }

func (p *pace) truce() time.Duration {
	if p.quarrels == 0 {
		return 0
	}
	return min(firstTruce<<min(p.quarrels-1, 10), lastTruce)
}

// restore records that another writer's change was reverted.
func (p *pace) restore(now time.Time) {
	if now.Sub(p.restored) > 2*p.truce() {
		p.quarrels = 0
	}
	p.quarrels++
	p.restored = now
}

// fail notes a failure and returns how long to wait.
func (p *pace) fail(now time.Time) time.Duration {
	wait := min(firstRetry<<min(p.failures, 10), lastRetry)
	p.failures++
	wait -= rand.N(wait/4 + 1)
	p.next = now.Add(wait)
	return wait
}

// Run keeps the ConfigMap up to date until ctx is done. Only the leader calls it. Each call rereads
// the ConfigMap, because another leader may have written it in between.
func (e *Engine) Run(ctx context.Context) error {
	e.begin()
	defer e.end()
	var p pace
	var failing fault
	return run.Loop(ctx, e.wake, func(ctx context.Context) (again time.Time) {
		due, pending := e.due(&p)
		if !pending || due.After(time.Now()) {
			return due
		}
		news, err := e.round(ctx, &p, &failing)
		if ctx.Err() != nil {
			return time.Time{}
		}
		if err == nil {
			p.failures, p.next = 0, time.Now().Add(e.c.Pause)
			return time.Time{}
		}
		wait := p.fail(time.Now())
		if news { // log once, not on every retry
			e.c.Log.Error("cannot write the mesh configuration ConfigMap; will retry", logkey.Error, err, logkey.Wait, wait)
		}
		return p.next
	})
}

// start schedules a full resync.
func (e *Engine) begin() {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.stale, e.changed = true, true
	e.poke()
}

// stop discards the cached ConfigMap and withdraws all results, which only the leader can know.
func (e *Engine) end() {
	e.mu.Lock()
	said := e.said
	e.known, e.said = nil, map[object.Key]Told{}
	e.mu.Unlock()
	for k := range said {
		e.c.Forget(k)
	}
}

// due returns the time of the next sync, and whether one is needed.
func (e *Engine) due(p *pace) (at time.Time, pending bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	switch {
	case !e.complete:
		return time.Time{}, false
	case e.changed || p.failures > 0:
		return p.next, true
	case e.stale:
		if peace := p.peace(); peace.After(p.next) {
			return peace, true
		}
		return p.next, true
	}
	return time.Time{}, false
}

// round updates the ConfigMap if needed and reports each MeshConfig's result. isNew says whether err
// is of a different kind than in the previous round.
func (e *Engine) round(ctx context.Context, p *pace, failing *fault) (news bool, err error) {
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
	news, tell := failing.next(err)
	if ctx.Err() == nil { // errors caused by shutdown are not reported
		e.settle(now, want, tell)
	}
	return news, err
}

// apply writes the desired content and returns the resulting state, or nil if it is unknown.
func (e *Engine) apply(ctx context.Context) (now *configmap.State, want plan, wrote bool, err error) {
	// Only write conflicts are retried here.
	for try := 1; ; try++ {
		now, err = e.look(ctx)
		if err != nil {
			return now, want, false, err
		}
		if want, err = e.plan(*now); err != nil || same(*now, want.text) {
			return now, want, false, err
		}
		next, err := e.c.Place.Replace(ctx, *now, want.text)
		if err == nil {
			e.note(&next)
			return &next, want, true, nil
		}
		e.mu.Lock()
		e.stale = true // the write may have succeeded despite the error
		e.mu.Unlock()
		if !errors.Is(err, configmap.ErrMoved) || try == maxMoved {
			return now, want, false, err
		}
	}
}

// read returns the ConfigMap's state, from the cache unless another writer may have changed it.
func (e *Engine) look(ctx context.Context) (*configmap.State, error) {
	e.mu.Lock()
	known, stale := e.known, e.stale
	e.stale = false
	e.mu.Unlock()
	if known != nil && !stale {
		return known, nil
	}
	now, err := e.c.Place.Look(ctx)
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
		if err := n.write(now.Text[keyOf(e.c.Namespace, ns)]); err != nil {
			return plan{}, fmt.Errorf("MeshConfig of %s: %w", ns, err)
		}
	}
	return choose(e.entries, e.c.Namespace, now.Foreign), nil
}

// reportResults reports the results that changed and withdraws those of deleted MeshConfigs.
func (e *Engine) settle(there *configmap.State, want plan, fault error) {
	v := verdict{at: "ConfigMap " + e.c.Namespace + "/" + e.c.Name, release: e.c.Namespace, known: there, left: map[string]bool{}, total: len(want.text) + len(want.left), fault: fault}
	for _, ns := range want.left {
		v.left[ns] = true
	}
	e.metrics.left.Set(float64(len(want.left)))
	e.mu.Lock()
	before := e.said
	e.said = v.all(e.entries)
	for k, old := range before { // keep the previous result until the new one is known
		if _, known := e.said[k]; !known && e.entries[k.Namespace] != nil {
			e.said[k] = old
		}
	}
	now := maps.Clone(e.said)
	e.mu.Unlock()
	for _, k := range slices.SortedFunc(maps.Keys(now), object.Key.Compare) {
		if old, known := before[k]; !known || old != now[k] {
			e.c.Tell(now[k])
		}
	}
	for k := range before {
		if _, still := now[k]; !still {
			e.c.Forget(k)
		}
	}
}
