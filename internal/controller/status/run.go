package status

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/process/logkey"
)

// idleInterval is the time between batches when nothing is scheduled.
const idleInterval = time.Hour

// Run processes the queue until ctx is done, then waits for writes in progress.
func (e *Engine) Run(ctx context.Context) error {
	var writes sync.WaitGroup
	defer writes.Wait()
	timer := time.NewTimer(idleInterval)
	defer timer.Stop()
	wake := e.wake // nil while the batch delay runs, so that further events do not extend it
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-wake:
			wake = nil
			timer.Reset(e.c.BatchDelay)
		case <-timer.C:
			wake = e.wake
			next := e.planBatch(ctx, &writes)
			timer.Reset(max(next.Sub(e.c.Now()), e.c.BatchDelay))
			e.dispatch(ctx, &writes)
		case <-e.writeDone:
			e.dispatch(ctx, &writes)
		}
	}
}

// planBatch queues the objects affected by proxy changes and selects the next batch. It returns
// when the following batch is due if no event arrives.
func (e *Engine) planBatch(ctx context.Context, writes *sync.WaitGroup) time.Time {
	partial := e.c.Partial != nil && e.c.Partial()
	e.mu.Lock()
	defer e.mu.Unlock()
	if partial || e.partial {
		e.partialAt = e.c.Now()
	}
	e.partial = partial
	if !e.synced {
		return e.c.Now().Add(idleInterval) // orphans cannot be identified yet
	}
	e.sweep(ctx, writes)
	changed := e.proxiesChanged
	e.proxiesChanged = false
	if changed {
		for en := range e.unsettled {
			e.enqueue(en)
		}
	}
	e.refreshScopes(changed)

	next := e.queue.plan(e.c.Now())
	for _, t := range e.scopes {
		if t.summary != nil && !t.summary.Expiry().IsZero() {
			next = earlier(next, t.summary.Expiry())
		}
	}
	if !e.sweepAt.IsZero() && !e.follower {
		next = earlier(next, e.sweepAt)
	}
	return next
}

// sweep calls Config.Sweep if it is due. The caller holds mu, which is released during the call.
func (e *Engine) sweep(ctx context.Context, writes *sync.WaitGroup) {
	if e.sweepAt.IsZero() || e.follower || e.c.Now().Before(e.sweepAt) {
		return
	}
	keys := slices.SortedFunc(maps.Keys(e.entries), object.Key.Compare)
	var err error
	e.unlocked(func() {
		writes.Wait() // a sweep would delete their temporary files
		err = e.c.Sweep(ctx, keys)
	})
	e.sweepAt = time.Time{}
	if err != nil {
		wait := maxRetryFactor * e.c.Retry
		e.sweepAt = e.c.Now().Add(wait)
		e.c.Log.Error("cannot remove the statuses of deleted objects; retrying", logkey.Error, err, logkey.Wait, wait)
	}
}

// dispatch evaluates objects and starts their writes until the batch or the capacity is exhausted.
func (e *Engine) dispatch(ctx context.Context, writes *sync.WaitGroup) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for ctx.Err() == nil {
		it := e.queue.pop(e.c.Now())
		if it == nil {
			return
		}
		en := it.entry
		if w, ready := e.evaluate(en); ready && e.admit(&w, it.priority) {
			writes.Go(func() { e.execute(ctx, w) })
			continue
		}
		e.queue.done(en, e.c.Now(), false)
		if en.rollout != nil && !e.queue.has(en) {
			en.rollout.minorSince = time.Time{}
		}
		if !en.orphan { // a follower keeps orphans, to remove their status if it becomes the leader
			e.forgetIfIdle(en)
		}
	}
}

// evaluate computes an object's status. If the status should wait for proxies, it requeues the
// object and returns false. The caller holds mu, which is released while the status is computed.
func (e *Engine) evaluate(en *entry) (w write, ready bool) {
	isMesh := en.rollout != nil
	for isMesh && !e.summariesCover(en) {
		e.refreshScopes(false)
	}
	e.queue.remove(en) // the inputs below include every event so far
	k, now := en.desired.Key, e.c.Now()
	in := inputs{
		desired: en.desired, rejection: e.rejection(en), infraProblem: e.infraProblems[k], added: maps.Clone(e.added[k]), partial: e.partial,
		previous: en.current.forUID(en.desired.UID), written: en.written.forUID(en.desired.UID),
	}
	if isMesh {
		in.rollout = e.reportRollout(en)
		en.rollout.counts = in.rollout.counts
	}
	waitUntil := en.waitUntil
	en.waitUntil = time.Time{} // an Update during the computation starts its own wait

	w = write{entry: en, key: k, uid: en.desired.UID}
	var p phase
	e.unlocked(func() { w.doc, p = in.compute(e.c.Observer, now) })

	if isMesh && en.phase != progressing && waitUntil.IsZero() {
		waitUntil = now.Add(e.c.RolloutWait) // a proxy may have fallen behind only briefly
	}
	en.phase = p
	e.unsettled = without(e.unsettled, en)
	if p != settled && !isMesh {
		e.unsettled[en] = true
	}
	if isMesh {
		waitUntil = later(waitUntil, en.rollout.reconnectBy)
	}
	if p == progressing && now.Before(waitUntil) {
		en.waitUntil = waitUntil
		e.enqueueAt(en, waitUntil)
		return write{}, false
	}
	if until := e.handoverEnd(now); p == progressing && en.inherited && now.Before(until) {
		e.enqueueAt(en, until)
		return write{}, false
	}
	en.current = w.doc
	if delete(e.notable, en); w.doc != nil && !isHealthyRoute(w.doc) {
		e.notable[en] = true
	}
	return w, true
}

// handoverEnd returns until when a new leader leaves its predecessor's statuses alone instead of reporting
// that proxies have not responded. It waits while a replica does not report, and then for that replica's
// proxies to reconnect, but no longer than Config.Grace. The caller holds mu.
func (e *Engine) handoverEnd(now time.Time) time.Time {
	if e.follower || e.partialAt.IsZero() {
		return time.Time{}
	}
	from := e.partialAt
	if e.partial {
		from = now
	}
	return earlier(from.Add(reconnectWait), e.electedAt.Add(e.c.Grace))
}

// rejection explains why an object is invalid or quarantined, or is empty. The caller holds mu.
func (e *Engine) rejection(en *entry) string {
	return cmp.Or(en.desired.Rejection, e.quarantined[en.desired.Key])
}

// forgetIfIdle drops an entry that has no status and no pending work. The caller holds mu.
func (e *Engine) forgetIfIdle(en *entry) {
	if en.desired.Value == nil && !e.queue.has(en) {
		delete(e.entries, en.desired.Key)
		delete(e.notable, en)
	}
}

// unlocked runs f with mu released. The caller holds mu.
func (e *Engine) unlocked(f func()) {
	e.mu.Unlock()
	defer e.mu.Lock()
	f()
}
