package run

import (
	"context"
	"time"
)

// Loop calls step immediately, on every receive from wake, and at the time that step last returned,
// unless that is zero. It returns ctx.Err() once ctx is done. step must honor cancellation itself.
func Loop(ctx context.Context, wake <-chan struct{}, step func(context.Context) (again time.Time)) error {
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-wake:
		case <-timer.C:
		}
		again := step(ctx)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		timer.Stop()
		if !again.IsZero() {
			timer.Reset(time.Until(again))
		}
	}
}
