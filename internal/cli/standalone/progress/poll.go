package progress

import (
	"context"
	"time"
)

// Until polls ok until it returns true or ctx is done. Slow calls are made less often, to limit the
// load on the polled process.
func Until(ctx context.Context, ok func() bool) error {
	const often = 10 * time.Millisecond
	for {
		began := time.Now()
		if ok() {
			return nil
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(max(often, pollDelay(time.Since(began)))):
		}
	}
}

// pollDelay returns how long to pause after a poll that took the given time.
func pollDelay(took time.Duration) time.Duration { return 10 * took }
