package run_test

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"aether.io/aether/internal/process/run"
)

func TestLoopStepsAtStartOnWakeAndOnTimer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		start := time.Now()
		at := start.Add
		// The steps return a future time, zero, a past time, and a time that a wake-up overrides.
		wants := []time.Time{at(time.Minute), {}, at(time.Hour), at(2 * time.Hour), {}}
		var steps []time.Duration
		wake := make(chan struct{}, 1)
		done := make(chan error, 1)
		go func() {
			done <- run.Loop(ctx, wake, func(context.Context) time.Time {
				steps = append(steps, time.Since(start))
				return wants[len(steps)-1]
			})
		}()
		for _, pause := range []time.Duration{90 * time.Minute, 10 * time.Minute} {
			<-time.After(pause)
			wake <- struct{}{}
		}
		<-time.After(time.Hour)
		cancel()
		if err := <-done; !errors.Is(err, context.Canceled) {
			t.Errorf("Loop returned %v", err)
		}
		want := []time.Duration{0, time.Minute, 90 * time.Minute, 90 * time.Minute, 100 * time.Minute}
		if !slices.Equal(steps, want) {
			t.Errorf("steps at %v, want %v", steps, want)
		}
	})
}

func TestLoopStopsAfterCanceledStep(t *testing.T) {
	for range 50 { // select picks randomly, so a single run could miss an extra step
		ctx, cancel := context.WithCancel(t.Context())
		wake, steps := make(chan struct{}, 1), 0
		err := run.Loop(ctx, wake, func(context.Context) time.Time {
			steps++
			wake <- struct{}{}
			cancel()
			return time.Time{}
		})
		if !errors.Is(err, context.Canceled) || steps != 1 {
			t.Fatalf("Loop returned %v after %d steps", err, steps)
		}
	}
}
