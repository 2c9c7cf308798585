package pipeline_test

import (
	"slices"
	"testing"
)

// link passes one replica's reports and findings to another, as the roster does, until the receiver stops.
func link(from, to *rig) {
	next, changed, stop := from.cache.Reports()
	sender, receiver, clients, ctx := from.p, to.p, to.cache, to.ctx
	to.parts.Go(func() {
		defer stop()
		for {
			report := next()
			findings, found := sender.Findings()
			receiver.Adopt("peer", findings)
			clients.Merge("peer", report)
			select {
			case <-ctx.Done():
				return
			case <-changed:
			case <-found:
			}
		}
	})
}

// newReplicas returns two linked replicas, and a function that edits routes on both.
func newReplicas(t *testing.T) (a, b *rig, apply func(map[int]int64)) {
	t.Helper()
	a, b = newRig(t), newRig(t)
	link(a, b)
	link(b, a)
	apply = func(versions map[int]int64) {
		b.apply(versions)
		a.apply(versions)
	}
	apply(map[int]int64{1: 2, 2: 2, 3: 2})
	return a, b, apply
}

func TestReplicasReachTheSameQuarantine(t *testing.T) {
	for name, both := range map[string]bool{"proxies on one replica": false, "proxies on both replicas": true} {
		t.Run(name, func(t *testing.T) {
			a, b, apply := newReplicas(t)
			proxies := []*envoy{rejecter("on-b", "r1=3", "r3=3")}
			b.connect(proxies[0])
			if both {
				proxies = append(proxies, rejecter("on-a", "r1=3", "r3=3"))
				a.connect(proxies[1])
			}
			serve := func(quarantined int, want ...string) {
				t.Helper()
				for _, r := range []*rig{a, b} {
					r.until("all proxies run the expected routes", func() bool {
						v := r.verdict()
						return slices.Equal(r.current(), want) && v.Live == len(proxies) && len(r.statuses.quarantined()) == quarantined &&
							!slices.ContainsFunc(proxies, func(e *envoy) bool { return !slices.Equal(e.runs(), want) })
					})
				}
			}
			serve(0, "r1=2", "r2=2", "r3=2")
			apply(map[int]int64{1: 3, 2: 4, 3: 3})
			serve(2, "r1=2", "r2=4", "r3=2")
			if x, y := a.statuses.quarantined()[route(1)], b.statuses.quarantined()[route(1)]; x != y {
				t.Errorf("the replicas report %q and %q", x, y)
			}
			apply(map[int]int64{1: 4, 3: 4})
			serve(0, "r1=4", "r2=4", "r3=4")
			for _, e := range proxies {
				if lost := e.losses(); len(lost) > 0 {
					t.Errorf("%s lost routes %v", e.id, lost)
				}
			}
		})
	}
}

// One replica's proxies cannot take a route away from proxies that accept it.
func TestRejectionOnOneReplicaQuarantinesNothing(t *testing.T) {
	a, b, apply := newReplicas(t)
	a.connect(rejecter("healthy"))
	b.connect(rejecter("broken", "r1=3"))
	for _, r := range []*rig{a, b} {
		r.until("both proxies are up to date", func() bool { return r.verdict().Live == 2 })
	}
	apply(map[int]int64{1: 3})
	for _, r := range []*rig{a, b} {
		r.until("the rejection is reported", func() bool { return len(r.statuses.reportedRejected()) > 0 })
		if held := r.statuses.quarantined(); len(held) > 0 {
			t.Errorf("quarantined: %v", held)
		}
	}
}

func TestRejectionWithoutABadRouteIsReportedByAReplicaWithoutProxies(t *testing.T) {
	a, b, _ := newReplicas(t)
	e := rejecter("proxy")
	e.reject = "shared"
	b.connect(e)
	a.until("the rejection is reported", func() bool { return len(a.statuses.reportedRejected()) > 0 })
}
