package shed

import (
	"context"
	"time"

	"aether.io/aether/internal/envoy/bootstrap"
	"aether.io/aether/internal/proxy/pressure"
)

const (
	// streamHeapDivisor gives the part of a stalled HTTP/2 download's memory that is assumed to be in the heap.
	streamHeapDivisor = 4
	// streamWait is how long Envoy's resets may take. They free nothing if the streams use HTTP/3 or small windows.
	streamWait = time.Second
	// urgentDivisor gives the part of the memory limit that must be free during that wait.
	urgentDivisor = 8
)

// streamResets makes Envoy reset its largest HTTP/2 streams when their backends' sockets hold too much, which Envoy
// does not measure. Unlike the reset of a backend's socket, that always gives the client an error.
type streamResets struct {
	setRuntime func(ctx context.Context, key, value string) error
	since      time.Time // the start of the current excess; zero if there is none
	restored   bool      // Envoy has no lowered limit, not even from an earlier process
}

// free asks Envoy to free an amount of memory in bytes, or to stop if the amount is not positive.
func (r *streamResets) free(ctx context.Context, heap, amount int64) error {
	if amount <= 0 {
		return r.restore(ctx)
	}
	if r.since.IsZero() {
		r.since = time.Now()
	}
	r.restored = false
	return r.setRuntime(ctx, bootstrap.StreamHeapKey, bootstrap.StreamHeapValue(heap-min(amount, heap)/streamHeapDivisor))
}

func (r *streamResets) restore(ctx context.Context) error {
	r.since = time.Time{}
	if r.restored {
		return nil
	}
	err := r.setRuntime(ctx, bootstrap.StreamHeapKey, "")
	r.restored = err == nil
	return err
}

// areTooSlow reports whether the shedder cannot wait for Envoy's resets.
func (r *streamResets) areTooSlow(l pressure.Limits, u pressure.Usage) bool {
	overdue := !r.since.IsZero() && time.Since(r.since) > streamWait
	return overdue || l.Memory-u.Heap-u.Cached-u.Kernel < l.Memory/urgentDivisor
}
