package backoff_test

import (
	"context"
	"errors"
	"math"
	"testing"
	"testing/synctest"
	"time"

	"aether.io/aether/internal/process/backoff"
)

func TestNextGrowsFromFloorToCeilingWithinItsJitter(t *testing.T) {
	want := []time.Duration{
		250 * time.Millisecond, 500 * time.Millisecond, time.Second, 2 * time.Second, 4 * time.Second,
		8 * time.Second, 16 * time.Second, 30 * time.Second, 30 * time.Second,
	}
	for range 200 {
		var b backoff.Backoff
		for n, most := range want {
			if d := b.Next(); d < most/2 || d > most {
				t.Fatalf("failure %d: wait %s, want between %s and %s", n, d, most/2, most)
			}
		}
		b.Reset()
		if d := b.Next(); d > backoff.Floor {
			t.Fatalf("after Reset: wait %s, want at most %s", d, backoff.Floor)
		}
	}
}

func TestNextNeverExceedsCeiling(t *testing.T) {
	var b backoff.Backoff
	for range 10_000 {
		if d := b.Next(); d > backoff.Ceiling {
			t.Fatalf("wait %s exceeds the ceiling", d)
		}
	}
	if b.Failures() != 10_000 {
		t.Fatalf("counted %d failures", b.Failures())
	}
}

func TestAtCeilingSkipsToMaximumDelay(t *testing.T) {
	for range 200 {
		var b backoff.Backoff
		if d := b.AtCeiling(); d < backoff.Ceiling/2 || d > backoff.Ceiling {
			t.Fatalf("wait %s", d)
		}
	}
}

func TestSpreadStaysWithinItsFraction(t *testing.T) {
	differ := map[time.Duration]bool{}
	for range 200 {
		d := backoff.Spread(time.Hour, 0.1)
		if d < 54*time.Minute || d > 66*time.Minute {
			t.Fatalf("spread to %s", d)
		}
		differ[d] = true
	}
	if len(differ) < 100 {
		t.Fatalf("only %d different values of 200", len(differ))
	}
}

func TestDelayDoublesUpToLimit(t *testing.T) {
	for n, want := range map[int]time.Duration{-1: 3, 0: 3, 1: 6, 2: 12, 3: 20, math.MaxInt: 20} {
		if got := backoff.Delay(3, 20, n); got != want {
			t.Errorf("Delay(3, 20, %d) = %d, want %d", n, got, want)
		}
	}
	if got := backoff.Delay(30, 20, 0); got != 20 {
		t.Errorf("Delay(30, 20, 0) = %d, want 20", got)
	}
}

func TestJitteredUsesItsOwnBounds(t *testing.T) {
	b := backoff.Jittered(time.Hour, 3*time.Hour)
	for _, limit := range []time.Duration{time.Hour, 2 * time.Hour, 3 * time.Hour, 3 * time.Hour} {
		if d := b.Next(); d < limit/2 || d > limit {
			t.Errorf("Next() = %s, want between %s and %s", d, limit/2, limit)
		}
	}
}

func TestWaitSleepsUntilContextIsDone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 7*time.Second)
		defer cancel()
		b := backoff.Exact(time.Second, 3*time.Second)
		for _, want := range []time.Duration{time.Second, 2 * time.Second, 3 * time.Second} {
			start := time.Now()
			if err := b.Wait(ctx); err != nil || time.Since(start) != want {
				t.Fatalf("Wait() = %v after %s, want nil after %s", err, time.Since(start), want)
			}
		}
		if err := b.Wait(ctx); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("Wait() = %v, want the context's error", err)
		}
	})
}
