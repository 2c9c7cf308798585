package run_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"aether.io/aether/internal/process/run"
)

func TestSleepReturnsAfterDurationOrCancellation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		if err := run.Sleep(t.Context(), time.Hour); err != nil || time.Since(start) != time.Hour {
			t.Errorf("Sleep(1h) took %s: %v", time.Since(start), err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		start = time.Now()
		if err := run.Sleep(ctx, time.Hour); !errors.Is(err, context.DeadlineExceeded) || time.Since(start) != time.Minute {
			t.Errorf("Sleep(1h) with a 1m deadline took %s: %v", time.Since(start), err)
		}
	})
}
