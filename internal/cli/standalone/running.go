package standalone

import (
	"context"
	"maps"
	"sync"
	"time"

	"aether.io/aether/internal/cli/standalone/progress"
)

// running holds the runtime state needed to recreate a deleted state directory.
type running struct {
	mu    sync.Mutex     // guards the fields below
	pids  map[string]int // latest PID, by process
	ready bool           // the "ready" line has been printed
}

func (r *running) started(process string, pid int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.pids[process] = pid
}

func (r *running) markReady() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.ready = true
}

// snapshot returns a copy of the state.
func (r *running) snapshot() (ready bool, pids map[string]int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.ready, maps.Clone(r.pids)
}

// readiness waits until the instance is ready, writes the ready file, and then prints status changes
// until ctx is done.
func (in *Instance) readiness(ctx context.Context, n *progress.Printer, r *running) error {
	at, err := n.AwaitReady(ctx)
	if err != nil {
		return err
	}
	r.markReady()
	ctx, cancel := context.WithCancel(ctx)
	marked := make(chan struct{})
	go func() {
		defer close(marked)
		writeWithRetry(ctx, n, in.c.State.Ready(), []byte(at.UTC().Format(time.RFC3339Nano)+"\n"))
	}()
	defer func() { cancel(); <-marked }()
	return n.Watch(ctx)
}
