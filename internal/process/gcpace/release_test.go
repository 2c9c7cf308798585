package gcpace

import (
	"runtime"
	"runtime/debug"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestMemoryIsReleasedOnceAfterABurst(t *testing.T) {
	for name, c := range map[string]struct {
		liveMiB, heldMiB uint64
		allocatedMiB     []uint64 // before each check
		want             []int    // the checks that release
	}{
		"one burst":            {100, 150, []uint64{50, 50, 0, 0, 0, 0, 0, 0, 0, 0}, []int{2}},
		"steady load":          {100, 150, []uint64{5, 5, 5, 5}, nil},
		"only background work": {100, 150, []uint64{3, 3, 3, 3}, nil},
		"frequent bursts":      {100, 150, []uint64{50, 0, 50, 0, 50, 0, 0, 0}, []int{1, 7}},
		"a small heap":         {5, 12, []uint64{50, 0}, nil},
		"a tight, large heap":  {400, 440, []uint64{50, 0}, nil},
	} {
		var r releaser
		var got []int
		h := heapUse{live: c.liveMiB << 20, held: c.heldMiB << 20}
		for i, n := range c.allocatedMiB {
			h.allocated += n << 20
			due := r.check(time.Unix(0, 0).Add(time.Duration(i)*releaseCheck), h)
			if due {
				got = append(got, i)
			}
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: released at checks %v, want %v", name, got, c.want)
		}
	}
}

func TestGarbageIsReturnedUnlessGOGCIsSet(t *testing.T) {
	const garbage = 64 << 20
	defer debug.SetGCPercent(debug.SetGCPercent(-1))
	for gogc, want := range map[string]bool{"": true, "off": false} {
		synctest.Test(t, func(t *testing.T) {
			runtime.KeepAlive(make([]byte, garbage))
			go ReleaseWhenIdle(t.Context(), func(string) string { return gogc })
			<-time.After(2 * releaseCheck)
			synctest.Wait()
			if held := readHeapUse().held; (held < garbage) != want {
				t.Errorf("GOGC=%q: the heap holds %d MiB, want a release: %t", gogc, held>>20, want)
			}
		})
	}
}
