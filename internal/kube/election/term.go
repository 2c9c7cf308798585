package election

import (
	"context"
	"sync"
)

// Term lets components that run on every replica restrict some calls to the leader. Call its Run from
// Config.Lead. The zero value is an inactive Term.
type Term struct {
	mu     sync.Mutex // guards the fields below
	active bool
	last   uint64
	calls  map[uint64]context.CancelFunc // in flight
	idle   chan struct{}                 // created when the term ends; closed when the last call returns
}

// Do calls f if the term is active and reports whether it did. The context passed to f is canceled
// when the term ends.
func (t *Term) Do(ctx context.Context, f func(ctx context.Context) error) (did bool, err error) {
	t.mu.Lock()
	if !t.active {
		t.mu.Unlock()
		return false, nil
	}
	ctx, cancel := context.WithCancel(ctx)
	t.last++
	call := t.last
	if t.calls == nil {
		t.calls = map[uint64]context.CancelFunc{}
	}
	t.calls[call] = cancel
	t.mu.Unlock()
	defer func() {
		cancel()
		t.mu.Lock()
		defer t.mu.Unlock()
		delete(t.calls, call)
		if t.idle != nil && len(t.calls) == 0 {
			close(t.idle)
			t.idle = nil
		}
	}()
	return true, f(ctx)
}

// Active reports whether the term is active.
func (t *Term) Active() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.active
}

// Run activates the term and calls begin. When ctx is done, it ends the term and waits for in-flight
// calls to return.
func (t *Term) Run(ctx context.Context, begin func()) error {
	t.mu.Lock()
	t.active = true
	t.mu.Unlock()
	begin()
	<-ctx.Done()
	if idle := t.end(); idle != nil {
		<-idle // end has canceled their contexts
	}
	return ctx.Err()
}

// end rejects new calls and cancels those in flight. It returns a channel that is closed once they
// have returned, or nil if there are none.
func (t *Term) end() <-chan struct{} {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.active = false
	if len(t.calls) == 0 {
		return nil
	}
	t.idle = make(chan struct{})
	for _, cancel := range t.calls {
		cancel()
	}
	return t.idle
}
