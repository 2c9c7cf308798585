package status

import (
	"context"
	"sync"
)

// Step processes one batch and waits for its writes.
func (e *Engine) Step(ctx context.Context) {
	var writes sync.WaitGroup
	e.planBatch(ctx, &writes)
	for len(e.queue.batch) > 0 {
		e.dispatch(ctx, &writes)
		writes.Wait()
	}
}
