package kube

import (
	"maps"
	"slices"
	"sync"
	"time"

	"aether.io/aether/internal/mesh/registrar/join"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/process/run"
)

// queue passes changes from the watches to the join. It keeps only the latest change per object, so it
// never blocks a watch and its size is bounded by the number of objects.
type queue struct {
	wake run.Signal // Backend.Run receives

	mu      sync.Mutex // guards the fields below
	pending map[object.Key]object.Change
	remote  map[string][]join.Export
	oldest  time.Time // when the queue became non-empty
}

func newQueue() *queue {
	return &queue{wake: run.NewSignal(), pending: map[object.Key]object.Change{}, remote: map[string][]join.Export{}}
}

// put queues changes, which the same call to take returns.
func (q *queue) put(changes ...object.Change) {
	q.add(func() {
		for _, c := range changes {
			q.pending[c.Key] = c
		}
	})
}

func (q *queue) putRemote(exports map[string][]join.Export) {
	q.add(func() { maps.Copy(q.remote, exports) })
}

func (q *queue) add(insert func()) {
	q.mu.Lock()
	if len(q.pending)+len(q.remote) == 0 {
		q.oldest = time.Now()
	}
	insert()
	q.mu.Unlock()
	q.wake.Send()
}

// take empties the queue. It also returns when the first of the changes was queued.
func (q *queue) take() ([]object.Change, map[string][]join.Export, time.Time) {
	q.mu.Lock()
	pending, remote, oldest := q.pending, q.remote, q.oldest
	q.pending, q.remote = map[object.Key]object.Change{}, map[string][]join.Export{}
	q.mu.Unlock()
	return slices.Collect(maps.Values(pending)), remote, oldest
}
