package wait_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"aether.io/aether/test/framework/wait"
)

// recorder keeps the message of a failure instead of ending the test.
type recorder struct {
	testing.TB
	failure string
}

func (r *recorder) Fatalf(format string, args ...any) { r.failure = fmt.Sprintf(format, args...) }

func TestFailureMessages(t *testing.T) {
	text := func() string { return "a b" }
	for name, c := range map[string]struct {
		run  func(testing.TB)
		want string
	}{
		"a true condition":  {func(t testing.TB) { wait.Until(t, "x", func() bool { return true }) }, ""},
		"an equal value":    {func(t testing.TB) { wait.Equal(t, "x", "a b", text) }, ""},
		"a contained text":  {func(t testing.TB) { wait.Contains(t, "b", text) }, ""},
		"a false condition": {func(t testing.TB) { wait.Until(t, "x", func() bool { return false }) }, "x: gave up after 1m0s: the condition is false\n"},
		"another value":     {func(t testing.TB) { wait.Equal(t, "x", "a", text) }, "x: gave up after 1m0s: got \"a b\", want \"a\"\n"},
		"a missing text":    {func(t testing.TB) { wait.Contains(t, "c", text) }, "text contains \"c\": gave up after 1m0s: got a b\n"},
		"a timeout and a dump": {func(t testing.TB) {
			wait.For(t, "x", func() error { return io.EOF }, wait.Timeout(time.Hour), wait.Dump(text))
		}, "x: gave up after 1h0m0s: EOF\na b"},
		"a final error": {func(t testing.TB) {
			wait.For(t, "x", func() error { return wait.Stop(io.EOF) })
		}, "x: gave up after 0s: EOF\n"},
		"the last state before the deadline interrupts a check": {func(t testing.TB) {
			checks := 0
			wait.ForContext(t, "x", func(ctx context.Context) error {
				if checks++; checks <= 3 {
					return fmt.Errorf("state %d", checks)
				}
				<-ctx.Done()
				return ctx.Err()
			})
		}, "x: gave up after 1m0s: state 3\n"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := &recorder{TB: t}
				if c.run(r); r.failure != c.want {
					t.Errorf("the failure is %q, want %q", r.failure, c.want)
				}
			})
		})
	}
}

func TestWaitEndsPromptlyWithFewChecks(t *testing.T) {
	const ms = time.Millisecond
	for name, c := range map[string]struct {
		ready, cost, latest time.Duration
		mostChecks          int
	}{
		"at once":           {0, 0, 0, 1},
		"soon":              {9 * ms, 0, 11 * ms, 6},
		"late":              {30 * time.Second, 0, 30100 * ms, 350},
		"a slow check":      {10 * time.Second, 250 * ms, 11 * time.Second, 11},
		"a check that hung": {6 * time.Second, 5 * time.Second, 11 * time.Second, 2},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				start, checks := time.Now(), 0
				wait.Until(t, "ready", func() bool {
					checks++
					time.Sleep(c.cost)
					return time.Since(start) >= c.ready
				})
				if took := time.Since(start); took > c.latest || checks > c.mostChecks {
					t.Errorf("%d checks in %s, want at most %d in %s", checks, took, c.mostChecks, c.latest)
				}
			})
		})
	}
}

func TestFixedPauseDoesNotGrow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start, checks := time.Now(), 0
		wait.Equal(t, "checks", 101, func() int { checks++; return checks }, wait.Pause(5*time.Millisecond))
		if took := time.Since(start); took != 500*time.Millisecond {
			t.Errorf("100 pauses took %s, want 500ms", took)
		}
	})
}

func TestPollReturnsTheErrorOfTheCheck(t *testing.T) {
	if err := wait.Poll(t.Context(), func(context.Context) error { return wait.Stop(io.EOF) }); !errors.Is(err, io.EOF) {
		t.Errorf("after Stop: %v, want EOF", err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := wait.Poll(ctx, func(context.Context) error { return io.EOF }); !errors.Is(err, io.EOF) {
		t.Errorf("with a canceled context: %v, want EOF", err)
	}
}

func TestWaitWorksDuringCleanup(t *testing.T) {
	t.Cleanup(func() {
		checks := 0
		wait.Equal(t, "checks", 3, func() int { checks++; return checks })
	})
}
