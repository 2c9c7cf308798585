package waf

import (
	"context"
	"errors"
	"sync"
	"time"
)

const (
	// The requests in progress may hold memoryBudget bytes. A namespace may hold no more than it leaves free, so one
	// namespace gets half, and several busy ones still leave some for the next.
	memoryBudget = 96 << 20
	// requestOverhead accounts for the goroutines and buffers of a stream.
	requestOverhead = 24 << 10

	// Requests above smallRequest bytes have their own worker, because an evaluation cannot be interrupted.
	smallRequest = 8 << 10
)

var errOverloaded = errors.New("too many requests are waiting for inspection")

// lanes holds one semaphore for small requests and one for large requests.
type lanes struct{ small, large chan struct{} }

func newLanes(small, large int) lanes {
	return lanes{make(chan struct{}, small), make(chan struct{}, large)}
}

func (l lanes) forSize(bytes int) chan struct{} {
	if bytes > smallRequest {
		return l.large
	}
	return l.small
}

// queue divides memory and workers among namespaces. Use newQueue.
type queue struct {
	workers lanes

	mu     sync.Mutex // It guards the fields below, and the bytes of each share.
	used   int
	shares map[string]*share
}

// share exists while a namespace has requests in progress.
type share struct {
	used int
	next lanes // Only the holder waits for a worker, so namespaces take turns.
}

// newQueue gives half of the CPUs to small requests and a quarter to large ones, and at least one to each.
func newQueue(cpus int) *queue {
	const maxLarge = 2 // The evaluation of a body holds many transformed copies.
	return &queue{workers: newLanes(max(1, cpus/2), max(1, min(cpus/4, maxLarge))), shares: map[string]*share{}}
}

// ticket accounts for one request. Its owner must call release.
type ticket struct {
	queue     *queue
	namespace string
	share     *share // It is nil until a charge succeeds.
	used      int
}

// charge accounts for more memory, or returns errOverloaded.
func (t *ticket) charge(bytes int) error {
	q := t.queue
	q.mu.Lock()
	defer q.mu.Unlock()
	s := q.shares[t.namespace]
	if s == nil {
		s = &share{next: newLanes(1, 1)}
	}
	if s.used+bytes > memoryBudget-q.used-bytes {
		return errOverloaded
	}
	q.shares[t.namespace] = s
	t.share = s
	q.used += bytes
	s.used += bytes
	t.used += bytes
	return nil
}

func (t *ticket) release() {
	if t.share == nil {
		return
	}
	q := t.queue
	q.mu.Lock()
	defer q.mu.Unlock()
	q.used -= t.used
	t.share.used -= t.used
	if t.share.used == 0 {
		delete(q.shares, t.namespace)
	}
}

// wait reserves a worker for a request of the given size, until the caller calls done. It returns errOverloaded after
// the timeout.
func (t *ticket) wait(ctx context.Context, size int, timeout time.Duration) (done func(), err error) {
	ctx, cancel := context.WithTimeoutCause(ctx, timeout, errOverloaded)
	defer cancel()
	next, workers := t.share.next.forSize(size), t.queue.workers.forSize(size)
	select {
	case next <- struct{}{}:
		defer func() { <-next }()
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
	select {
	case workers <- struct{}{}:
		return func() { <-workers }, nil
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}
