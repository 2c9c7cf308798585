package status

import (
	"cmp"
	"slices"
	"time"

	"golang.org/x/time/rate"
)

// throttleInterval is how often a backlog that waits for a shared rate limit is revisited.
const throttleInterval = 100 * time.Millisecond

// item is a request to evaluate one object.
type item struct {
	entry     *entry
	priority  priority
	rank      time.Time // order within a priority: the time queued, minus any head start
	seq       uint64    // breaks ties in order of arrival
	notBefore time.Time
}

// queue holds the objects that need evaluating, each at most once. Like a client-go workqueue, it
// does not hand out an object that is still being processed. Unlike one, it has priorities, and its
// rate limits count only actual writes. Engine.mu guards it.
type queue struct {
	waiting   map[*entry]*item
	batch     []*item             // items that were due at the last plan, in order
	active    map[*entry]priority // between pop and done
	maxActive int
	limits    map[priority]*rate.Limiter
	seq       uint64
}

func newQueue(maxActive int) *queue {
	return &queue{waiting: map[*entry]*item{}, active: map[*entry]priority{}, maxActive: maxActive, limits: sharedLimits()}
}

// add queues an item, or merges it with the object's existing item, which keeps its rank.
// A minor item never lowers the priority, and never shortens the backoff after a failed write.
func (q *queue) add(it item) {
	switch old := q.waiting[it.entry]; {
	case old == nil:
		q.seq++
		it.seq = q.seq
		q.waiting[it.entry] = &it
	case old.priority == priorityMinor:
		old.priority, old.notBefore = it.priority, it.notBefore
	case it.priority != priorityMinor || it.entry.failures == 0:
		old.priority, old.notBefore = min(old.priority, it.priority), earlier(old.notBefore, it.notBefore)
	}
}

func (q *queue) remove(en *entry) { q.waiting = without(q.waiting, en) }

// without deletes an entry from a map. It replaces a map that becomes empty, because a map keeps its
// largest size, and iterating over it costs as much as at that size.
func without[V any](m map[*entry]V, en *entry) map[*entry]V {
	if _, has := m[en]; has && len(m) == 1 {
		return map[*entry]V{}
	}
	delete(m, en)
	return m
}

func (q *queue) has(en *entry) bool {
	_, active := q.active[en]
	return active || q.waiting[en] != nil
}

func (q *queue) size() int { return len(q.waiting) + len(q.active) }

// only reports whether all waiting and active items have the priority p.
func (q *queue) only(p priority) bool {
	for _, active := range q.active {
		if active != p {
			return false
		}
	}
	for _, it := range q.waiting {
		if it.priority != p {
			return false
		}
	}
	return true
}

// plan sorts the items that are due into a new batch, and returns when to plan again.
func (q *queue) plan(now time.Time) (next time.Time) {
	q.batch, next = nil, now.Add(idleInterval)
	for en, it := range q.waiting {
		if _, active := q.active[en]; active {
			continue
		}
		if due := later(it.notBefore, en.limit.next); due.After(now) {
			next = earlier(next, due)
			continue
		}
		q.batch = append(q.batch, it)
		if q.limits[it.priority] != nil {
			next = earlier(next, now.Add(throttleInterval))
		}
	}
	slices.SortFunc(q.batch, func(a, b *item) int {
		return cmp.Or(cmp.Compare(a.priority, b.priority), a.rank.Compare(b.rank), cmp.Compare(a.seq, b.seq))
	})
	return next
}

// pop returns the next item of the batch, or nil if none can start. Items over their rate limit
// wait for a later batch. The caller must call done for the returned item's entry.
func (q *queue) pop(now time.Time) *item {
	for len(q.batch) > 0 && len(q.active) < q.maxActive {
		it := q.batch[0]
		limit := q.limits[it.priority]
		if limit != nil && 2*len(q.active) >= q.maxActive {
			return nil // reserve half of the capacity for edits
		}
		q.batch = q.batch[1:]
		// Tokens are taken in done, so set one aside for each active item.
		if q.waiting[it.entry] == it && (limit == nil || limit.TokensAt(now) >= float64(1+len(q.active))) {
			q.remove(it.entry)
			q.active[it.entry] = it.priority
			return it
		}
	}
	return nil
}

// done ends the processing of an entry. If charge is set, it counts toward the rate limits.
func (q *queue) done(en *entry, now time.Time, charge bool) {
	if charge {
		en.limit.record(now)
		if limit := q.limits[q.active[en]]; limit != nil {
			limit.ReserveN(now, 1)
		}
	}
	delete(q.active, en)
}

func earlier(a, b time.Time) time.Time {
	if a.Before(b) {
		return a
	}
	return b
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}
