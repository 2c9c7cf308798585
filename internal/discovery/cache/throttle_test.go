package cache_test

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"aether.io/aether/internal/discovery/cache"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/snapshot"
)

// proxyGroup simulates proxies that ACK every snapshot immediately.
type proxyGroup struct {
	t    testing.TB
	w    *cache.Cache
	subs []*cache.Subscription
	sent int // total snapshots received
}

func newProxyGroup(t testing.TB, w *cache.Cache, n int) *proxyGroup {
	t.Helper()
	c := &proxyGroup{t: t, w: w}
	for i := range n {
		c.subs = append(c.subs, subscribe(t, w, fmt.Sprintf("p%d", i), snapshot.ClientState{}))
	}
	c.take()
	return c
}

// take receives and ACKs any available snapshot for each proxy, and returns how many there were.
func (c *proxyGroup) take() int {
	c.t.Helper()
	n := 0
	for _, s := range c.subs {
		snap, wait, err := s.Next()
		if err != nil {
			c.t.Fatal(err)
		}
		if wait == nil {
			n++
			ack(c.t, s, snap, resource.Outcome{})
		}
	}
	c.sent += n
	return n
}

// current returns the number of proxies that have ACKed the current version.
func (c *proxyGroup) current() int {
	n := 0
	for _, p := range c.w.Proxies() {
		if p.Current {
			n++
		}
	}
	return n
}

func (c *proxyGroup) leave() {
	for _, s := range c.subs {
		s.Close()
	}
}

func publish(t testing.TB, w *cache.Cache, i int) {
	w.Publish(change(res(t, "a", fmt.Sprint(i))), resource.Watermark{})
}

// One change per second is never throttled, regardless of the number of proxies.
func TestIsolatedChangeIsSentImmediately(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const proxies = 500
		w := synced(cache.Config{Rate: 200, Burst: 100}, change(res(t, "a", "")))
		c := newProxyGroup(t, w, proxies)
		defer c.leave()
		for i := range 10 {
			publish(t, w, i)
			if n := c.take(); n != proxies {
				t.Fatalf("change %d was sent to %d of %d proxies at once", i, n, proxies)
			}
			time.Sleep(time.Second)
		}
	})
}

// Rapid changes are not throttled while tokens remain.
func TestChangesWithinBurstAreNotBatched(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := synced(cache.Config{}, change(res(t, "a", "")))
		c := newProxyGroup(t, w, 2)
		defer c.leave()
		for i := range 1000 {
			publish(t, w, i)
			if n := c.take(); n != 2 {
				t.Fatalf("change %d was sent to %d of 2 proxies at once", i, n)
			}
			time.Sleep(time.Millisecond)
		}
	})
}

func TestContinuousChangesAreBatched(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const (
			proxies = 50
			rate    = 500 // allows one snapshot per proxy every 100 ms
			every   = 5 * time.Millisecond
			lasts   = 10 * time.Second
		)
		w := synced(cache.Config{Rate: rate}, change(res(t, "a", "")))
		c := newProxyGroup(t, w, proxies)
		defer c.leave()
		c.sent = 0
		behind := time.Duration(0) // time since all proxies last received a snapshot
		for i := range int(lasts / every) {
			publish(t, w, i)
			if c.take() == proxies {
				behind = 0
			} else if behind += every; behind > cache.DefaultMaxDelay {
				t.Fatalf("change %d waits for longer than %s", i, cache.DefaultMaxDelay)
			}
			time.Sleep(every)
			synctest.Wait()
		}
		// The limit is the initial burst, plus the refill, plus one round of snapshots sent on credit.
		if limit := 2*rate + rate*int(lasts/time.Second) + proxies; c.sent > limit || c.sent < limit/2 {
			t.Errorf("%d snapshots were sent, want at most %d and not much less", c.sent, limit)
		}
		time.Sleep(cache.DefaultMaxDelay)
		synctest.Wait()
		c.take()
		if n := c.current(); n != proxies {
			t.Errorf("%d of %d proxies have the last change", n, proxies)
		}
		for _, s := range c.subs {
			idle(t, s)
		}
	})
}

// The delay is capped regardless of the token debt, and an unresponsive proxy does not delay others.
func TestThrottlingDelayIsCapped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const (
			proxies = 300
			hold    = 50 * time.Millisecond
		)
		w := synced(cache.Config{Rate: 1, MaxDelay: hold}, change(res(t, "a", "")))
		c := newProxyGroup(t, w, proxies)
		defer c.leave()
		mute := subscribe(t, w, "mute", snapshot.ClientState{})
		defer mute.Close()
		next(t, mute)
		publish(t, w, 0)
		c.take()
		for i := range 20 {
			publish(t, w, 2*i+1)
			publish(t, w, 2*i+2)
			if n := c.take(); n != 0 {
				t.Fatalf("round %d: %d proxies received a snapshot while throttled", i, n)
			}
			time.Sleep(hold)
			synctest.Wait()
			if n := c.take(); n != proxies {
				t.Fatalf("round %d: %d of %d proxies were sent something after %s", i, n, proxies, hold)
			}
			idle(t, mute)
		}
	})
}

// A new subscriber receives throttled changes in its first snapshot, and not again when they are
// released.
func TestFirstSnapshotIsNotThrottled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := synced(cache.Config{Rate: 1}, change(res(t, "a", "")))
		c := newProxyGroup(t, w, 10)
		defer c.leave()
		publish(t, w, 0)
		c.take()
		publish(t, w, 1) // throttled
		late := subscribe(t, w, "late", snapshot.ClientState{})
		defer late.Close()
		first := next(t, late)
		if first.Version != w.Version(pool) {
			t.Errorf("sent version %s, want %s", first.Version, w.Version(pool))
		}
		ack(t, late, first, resource.Outcome{})
		for range 2 {
			time.Sleep(cache.DefaultMaxDelay)
			synctest.Wait()
			idle(t, late)
		}
		if n := c.take(); n != 10 {
			t.Errorf("%d of the 10 earlier subscribers received the change", n)
		}
	})
}

func TestChangeRevertedWhileThrottledIsNotSent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := synced(cache.Config{Rate: 1}, change(res(t, "a", "")))
		c := newProxyGroup(t, w, 10)
		defer c.leave()
		publish(t, w, 0)
		c.take()
		publish(t, w, 1)
		publish(t, w, 0)
		time.Sleep(cache.DefaultMaxDelay)
		synctest.Wait()
		if n := c.take(); n != 0 {
			t.Errorf("%d proxies received a redundant snapshot", n)
		}
		if n := c.current(); n != 10 {
			t.Errorf("%d of 10 proxies are current", n)
		}
	})
}
