package gcpace

import (
	"runtime/debug"
	"testing"
	"testing/synctest"
)

func TestPercentIsLowestWhenTheHeapFillsItsBudget(t *testing.T) {
	for _, c := range []struct {
		liveMiB          int64
		loading, running int
	}{
		{0, 100, 50}, {100, 100, 50}, {240, 60, 50}, {320, 20, 20}, {400, 10, 10}, {768, 25, 25}, {64 << 10, 49, 49},
	} {
		if l, r := loading.percent(c.liveMiB<<20), running.percent(c.liveMiB<<20); l != c.loading || r != c.running {
			t.Errorf("%d MiB: %d%% while loading and %d%% afterwards, want %d%% and %d%%", c.liveMiB, l, r, c.loading, c.running)
		}
	}
}

func TestLeanPercentIsLowerOnlyForALargeHeap(t *testing.T) {
	for liveMiB, want := range map[int64]int{0: 50, 24: 50, 30: 40, 48: 25, 200: 25, 400: 10} {
		if got := running.leanPercent(liveMiB << 20); got != want {
			t.Errorf("%d MiB: %d%%, want %d%%", liveMiB, got, want)
		}
	}
}

func TestRunSetsThePercentUnlessGOGCIsSet(t *testing.T) {
	const initial = 77
	for name, c := range map[string]struct {
		gogc          string
		loads         bool
		before, after int
	}{
		"with a loading phase":    {loads: true, before: 100, after: 50},
		"without a loading phase": {before: 50, after: 50},
		"GOGC wins":               {gogc: "77", loads: true, before: initial, after: initial},
	} {
		t.Run(name, func(t *testing.T) {
			defer debug.SetGCPercent(debug.SetGCPercent(initial))
			synctest.Test(t, func(t *testing.T) {
				expect := func(want int) {
					t.Helper()
					synctest.Wait()
					if got := debug.SetGCPercent(want); got != want {
						t.Errorf("percentage %d, want %d", got, want)
					}
				}
				var loaded chan struct{}
				if c.loads {
					loaded = make(chan struct{})
				}
				go Run(t.Context(), func(name string) string { return map[string]string{"GOGC": c.gogc}[name] }, loaded)
				expect(c.before)
				if c.loads {
					close(loaded)
				}
				expect(c.after)
			})
		})
	}
}
