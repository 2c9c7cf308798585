package cache_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"aether.io/aether/internal/discovery/cache"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/snapshot"
)

// Lagging proxies are listed too, with the position that they reached and the reason for the lag.
func TestProxyListShowsProgressOfEveryProxy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		layer, layer2, other := res(t, "layer", "1"), res(t, "layer", "2"), res(t, "other", "1")
		w := synced(cache.Config{}, change(layer))
		a, b, c := subscribe(t, w, "a", snapshot.ClientState{}), subscribe(t, w, "b", snapshot.ClientState{}), subscribe(t, w, "c", snapshot.ClientState{})
		defer a.Close()
		defer b.Close()
		defer c.Close()
		start := time.Now()
		first := w.Position(pool)
		want := func(when string, position uint64, list ...fleet.Member) {
			t.Helper()
			if diff := cmp.Diff(list, w.Members(pool, names(layer), position)); diff != "" {
				t.Errorf("%s (-want +got):\n%s", when, diff)
			}
		}
		one := func(name string, reached uint64, lag string, since time.Time) fleet.Member {
			return fleet.Member{Name: name, Connected: true, Reached: reached, Lag: lag, Since: since}
		}
		ack(t, a, next(t, a), resource.Outcome{})
		ack(t, b, next(t, b), resource.Outcome{Pending: names(layer)})
		want("c has been sent nothing", first, one("a", first, "", time.Time{}), one("b", first, fleet.LagPending, start), one("c", 0, fleet.LagNoAck, start))

		time.Sleep(time.Second)
		ack(t, b, snapshot.Snapshot{Nonce: 1, Update: resource.Update{Version: w.Version(pool)}}, resource.Outcome{})
		ack(t, c, next(t, c), refused(layer))
		rejects := one("c", first, fleet.LagRejected, start.Add(time.Second))
		rejects.Detail = "no"
		want("c rejects the resource", first, one("a", first, "", time.Time{}), one("b", first, "", time.Time{}), rejects)

		time.Sleep(time.Second)
		w.Publish(change(layer2), resource.Watermark{})
		second := w.Position(pool)
		snap := next(t, a)
		sent := time.Now()
		want("a has not ACKed, b has not received the change, c's rejection is outdated", second,
			one("a", first, fleet.LagNoAck, sent), one("b", first, fleet.LagNoAck, time.Time{}), one("c", first, fleet.LagNoAck, time.Time{}))
		ack(t, a, snap, resource.Outcome{})
		ack(t, b, next(t, b), resource.Outcome{})

		// An unrelated change affects no entry, and a disconnected proxy keeps its position.
		time.Sleep(time.Second)
		w.Publish(change(other), resource.Watermark{})
		left := time.Now()
		c.Close()
		a.Close()
		gone := func(name string, reached uint64, lag string, since time.Time) fleet.Member {
			m := one(name, reached, lag, since)
			m.Connected = false
			return m
		}
		want("a and c disconnected", second, gone("a", second, "", time.Time{}), one("b", second, "", time.Time{}), gone("c", first, fleet.LagNotConnected, left))
		back := subscribe(t, w, "a", snapshot.ClientState{})
		defer back.Close()
		want("a reconnected and has not ACKed", second, one("a", 0, fleet.LagNoAck, left), one("b", second, "", time.Time{}), gone("c", first, fleet.LagNotConnected, left))
	})
}
