package console

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// counting returns a feed whose value is the number of its loads.
func counting(t *testing.T, s schedule, duration time.Duration, err error) (*feed[int], *atomic.Int32) {
	var loads atomic.Int32
	return newFeed(func(task func(context.Context)) { go task(t.Context()) }, s, func(ctx context.Context, last int) (int, error) {
		loads.Add(1)
		select {
		case <-time.After(duration):
		case <-ctx.Done():
		}
		return last + 1, err
	}), &loads
}

func TestAFeedLoadsOnlyWhileItIsRead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, loads := counting(t, schedule{interval: 4 * time.Second}, time.Millisecond, nil)
		var stops atomic.Int32
		f.idle = func() { stops.Add(1) }
		time.Sleep(time.Hour)
		if r := f.read(t.Context()); r.value != 1 || r.stale {
			t.Errorf("the first read returned %+v", r)
		}
		if time.Sleep(time.Hour); loads.Load() != 4 || stops.Load() != 1 {
			t.Errorf("%d loads and %d stops, want 4 loads within the linger time", loads.Load(), stops.Load())
		}
		if r := f.read(t.Context()); r.value != 1 || loads.Load() != 5 {
			t.Errorf("after a pause, a read returned %+v, want a new start", r)
		}
	})
}

func TestASlowFeedDelaysOnePageAndThenRests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, loads := counting(t, schedule{interval: time.Second, rest: 10, linger: time.Hour}, 10*time.Second, nil)
		start := time.Now()
		f.read(t.Context())
		if r := f.read(t.Context()); !r.at.IsZero() || time.Since(start) != firstWait {
			t.Errorf("two reads took %s and returned %+v", time.Since(start), r)
		}
		time.Sleep(time.Minute)
		f.expire()
		start = time.Now()
		if r := f.read(t.Context()); !r.stale || loads.Load() != 1 || time.Since(start) > 0 {
			t.Errorf("%d loads during the rest; a read took %s and returned %+v", loads.Load(), time.Since(start), r)
		}
		if time.Sleep(time.Minute); f.want().value != 2 || f.want().stale {
			t.Errorf("after the rest: %+v", f.want())
		}
		f.refresh()
		if synctest.Wait(); loads.Load() != 3 {
			t.Errorf("%d loads after a refresh, want 3", loads.Load())
		}
	})
}

func TestAFeedReloadsEarlyAfterAFailureOrOnRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		failing, loads := counting(t, schedule{interval: time.Hour}, time.Millisecond, errors.New("down"))
		working, _ := counting(t, schedule{interval: time.Hour}, time.Millisecond, nil)
		failing.want()
		working.want()
		time.Sleep(retryInterval + time.Second)
		working.expire()
		if r := working.read(t.Context()); r.value != 2 || loads.Load() != 2 {
			t.Errorf("the expired feed returned %+v, and the failing one loaded %d times", r, loads.Load())
		}
	})
}

func TestFeedsDropTheLeastRecentlyRead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := feeds[string, int]{limit: 2, create: func(string) *feed[int] { f, _ := counting(t, schedule{interval: time.Hour}, 0, nil); return f }}
		for _, key := range []string{"a", "b", "a", "c"} {
			s.get(key).want()
			time.Sleep(time.Second)
		}
		if len(s.byKey) != 2 || s.byKey["b"] != nil {
			t.Errorf("got %v, want a and c", s.byKey)
		}
	})
}
