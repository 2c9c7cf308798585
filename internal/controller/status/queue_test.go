package status

import (
	"slices"
	"testing"
	"time"
)

// drain plans one batch, completes it, and returns the priorities in the order they were served.
func drain(q *queue, now time.Time, wrote bool) (served []priority) {
	q.plan(now)
	for it := q.pop(now); it != nil; it = q.pop(now) {
		served = append(served, it.priority)
		q.done(it.entry, now, wrote)
	}
	return served
}

func TestQueueServesByPriority(t *testing.T) {
	q, want := newQueue(DefaultInFlight), []priority{priorityDirect, priorityBulk, priorityIndirect, priorityMinor}
	for _, p := range slices.Backward(want) {
		q.add(item{entry: &entry{}, priority: p})
	}
	if got := drain(q, time.Now(), true); !slices.Equal(got, want) {
		t.Errorf("served %v, want %v", got, want)
	}
}

// A new leader checks every status, but most need no write.
func TestQueueRateLimitCountsOnlyWrites(t *testing.T) {
	for wrote, want := range map[bool]int{true: 200, false: 1000} {
		q := newQueue(DefaultInFlight)
		for range 1000 {
			q.add(item{entry: &entry{}, priority: priorityIndirect})
		}
		if got := len(drain(q, time.Now(), wrote)); got != want || q.size() != 1000-want {
			t.Errorf("wrote = %t: served %d with %d left, want %d served", wrote, got, q.size(), want)
		}
	}
}

func TestQueueReservesCapacityForEdits(t *testing.T) {
	q, now := newQueue(2), time.Now()
	q.add(item{entry: &entry{}, priority: priorityIndirect})
	q.add(item{entry: &entry{}, priority: priorityIndirect})
	q.plan(now)
	if first, second := q.pop(now), q.pop(now); first == nil || second != nil {
		t.Fatalf("popped %v and %v, want only one rate-limited item", first, second)
	}
	q.add(item{entry: &entry{}, priority: priorityDirect})
	if got := drain(q, now, true); !slices.Equal(got, []priority{priorityDirect}) {
		t.Errorf("served %v, want only the edit", got)
	}
}
