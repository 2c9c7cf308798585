package status

import (
	"context"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/process/backoff"
	"aether.io/aether/internal/process/logkey"
)

const (
	maxRetryFactor     = 10               // the longest retry delay, as a multiple of Config.Retry
	failureLogInterval = 10 * time.Second // keeps an API outage from flooding the log
	warnAfterRestores  = 4                // consecutive restores of one status
)

// write is one call to the sink.
type write struct {
	entry   *entry
	key     object.Key
	uid     types.UID
	doc     *Document // nil removes the status
	restore bool      // the status is unchanged, but another writer removed it

	forced, lost bool // the flags of the entry, which are set again if the write fails
}

// admit reports whether w should start now, and if so marks it as in flight. It requeues a write
// that has to wait and drops one that is unnecessary. The caller holds mu.
func (e *Engine) admit(w *write, p priority) bool {
	en, now := w.entry, e.c.Now()
	canCompare := w.doc != nil && en.written != nil && !en.force
	switch {
	case e.follower:
		return false
	case canCompare && same(*en.written, *w.doc):
		if !en.lost {
			return false
		}
		if now.Before(en.restoreBackoff.until) {
			e.enqueueAt(en, en.restoreBackoff.until)
			return false
		}
		w.restore = true
	case canCompare && en.rollout != nil && isMinorChange(*en.written, *w.doc, e.added[w.key]):
		if p != priorityMinor {
			e.enqueueMinor(en, en.rollout.counts)
			return false
		}
		en.minorBackoff.record(now, maxMinorBackoff)
	default:
		en.minorBackoff = cooldown{}
		en.minorBackoff.record(now, maxMinorBackoff)
	}
	w.forced, w.lost = en.force, en.lost
	en.inFlight, en.force, en.lost = w.doc, false, false
	if en.rollout != nil {
		en.rollout.minorSince = time.Time{}
	}
	return true
}

// execute calls the sink and records the result.
func (e *Engine) execute(ctx context.Context, w write) {
	var err error
	wrote := true
	if w.doc == nil {
		err = e.c.Sink.Remove(ctx, w.key, w.uid)
	} else {
		wrote, err = e.c.Sink.Write(ctx, *w.doc)
	}
	e.metrics.count(w, wrote, err)

	e.mu.Lock()
	defer e.mu.Unlock()
	en, now := w.entry, e.c.Now()
	en.inFlight = nil
	// Failures count toward the rate limits, so that frequent edits do not multiply retries.
	e.queue.done(en, now, wrote || err != nil)
	e.writeDone.Send()
	if err != nil {
		e.retry(ctx, w, err)
		return
	}
	en.written, en.failures = w.doc, 0
	if w.restore && wrote {
		en.restoreBackoff.record(now, maxRestoreBackoff)
		if en.restoreBackoff.count == warnAfterRestores {
			e.c.Log.Warn("another writer keeps removing the object's status; restoring it with backoff", logkey.Object, w.key.String())
		}
	}
	if e.queue.has(en) { // an event arrived during the write
		e.wake.Send()
	}
	e.forgetIfIdle(en)
}

// retry requeues a failed write with backoff. The caller holds mu.
func (e *Engine) retry(ctx context.Context, w write, err error) {
	en, now := w.entry, e.c.Now()
	en.force, en.lost = en.force || w.forced, en.lost || w.lost
	wait := backoff.Jitter(backoff.Delay(e.c.Retry, maxRetryFactor*e.c.Retry, en.failures), 0.25)
	en.failures++
	e.enqueueAt(en, now.Add(wait))
	e.failures++
	if ctx.Err() == nil && e.failureLog.AllowN(now, 1) {
		e.c.Log.Error("cannot write status; retrying", logkey.Object, w.key.String(), logkey.Error, err, logkey.Wait, wait, logkey.Count, e.failures)
		e.failures = 0
	}
}

// isMinorChange reports whether two statuses of the same MeshConfig generation differ only in
// proxy counts, messages and conditions that were added as minor.
func isMinorChange(a, b Document, added map[string]Addition) bool {
	x, okA := a.Status.(*configv1.MeshConfigStatus)
	y, okB := b.Status.(*configv1.MeshConfigStatus)
	if !okA || !okB || a.UID != b.UID || a.Generation != b.Generation || x.ObservedGeneration != y.ObservedGeneration || !sameEffective(x, y) {
		return false
	}
	for _, c := range x.Conditions {
		if d := meta.FindStatusCondition(y.Conditions, c.Type); d != nil && d.ObservedGeneration != c.ObservedGeneration {
			return false
		}
	}
	major := func(all []metav1.Condition) []metav1.Condition {
		return slices.DeleteFunc(slices.Clone(all), func(c metav1.Condition) bool { return added[c.Type].Minor })
	}
	return slices.EqualFunc(major(x.Conditions), major(y.Conditions), func(c, d metav1.Condition) bool {
		return c.Type == d.Type && c.Status == d.Status && c.Reason == d.Reason
	})
}

// sameEffective reports whether both statuses have effective values, and these are equal.
func sameEffective(a, b *configv1.MeshConfigStatus) bool {
	return a != nil && b != nil && a.Effective != nil && b.Effective != nil && *a.Effective == *b.Effective
}
