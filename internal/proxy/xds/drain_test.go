package xds

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	discoveryv3 "github.com/envoyproxy/go-control-plane/envoy/service/discovery/v3"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/proxy/xds/delta"
	"aether.io/aether/internal/proxy/xds/kind"
)

// loopFixture is an event loop with a fake Envoy and poller that respond immediately.
type loopFixture struct {
	*fakeController
	srv *Server

	mu   sync.Mutex
	gone map[string]time.Duration // time at which each scope was removed
}

// startLoop runs a loop in a synctest bubble. drains is the drain time that Envoy reports.
func startLoop(t *testing.T, drains time.Duration) *loopFixture {
	t.Helper()
	srv, err := New(Config{Socket: "unused"})
	if err != nil {
		t.Fatal(err)
	}
	x := &loopFixture{fakeController: newFakeController(t), srv: srv, gone: map[string]time.Duration{}}
	l := newLoop(srv, delta.New("e"), nil)
	ctx, cancel := context.WithCancel(t.Context())
	var parts sync.WaitGroup
	t.Cleanup(func() {
		cancel()
		parts.Wait()
	})
	st := &stream{outbox: make(chan *discoveryv3.DeltaDiscoveryResponse, outboxSize), aborted: make(chan struct{})}
	parts.Go(func() { l.run(ctx) })
	parts.Go(func() { // until ctx is done
		for {
			select {
			case <-ctx.Done():
				return
			case q := <-l.polls:
				v := pollResult{request: q, bound: q.ports, drain: -1}
				if q.drain && q.alive {
					v.drain = drains
				}
				l.results <- v
			}
		}
	})
	srv.opened <- st
	for _, k := range []kind.Kind{kind.Clusters, kind.Listeners, kind.Scopes} {
		srv.inbox <- fromEnvoy{st, &discoveryv3.DeltaDiscoveryRequest{TypeUrl: k.TypeURL()}}
	}
	start := time.Now()
	parts.Go(func() { // until ctx is done
		for {
			select {
			case <-ctx.Done():
				return
			case r := <-st.outbox:
				x.note(r, time.Since(start))
				srv.inbox <- fromEnvoy{st, &discoveryv3.DeltaDiscoveryRequest{TypeUrl: r.GetTypeUrl(), ResponseNonce: r.GetNonce()}}
			}
		}
	})
	return x
}

func (x *loopFixture) note(r *discoveryv3.DeltaDiscoveryResponse, at time.Duration) {
	x.mu.Lock()
	defer x.mu.Unlock()
	for _, n := range r.GetRemovedResources() {
		x.gone[n] = at
	}
}

func (x *loopFixture) removed(scope string) (time.Duration, bool) {
	x.mu.Lock()
	defer x.mu.Unlock()
	at, ok := x.gone[scope]
	return at, ok
}

// applyTable applies a route table for hosts, as one scope or one per host.
func (x *loopFixture) applyTable(perHost bool, hosts ...string) {
	x.t.Helper()
	for n := range x.res {
		if n.TypeURL == envoy.ScopedRouteType {
			x.drop(n)
		}
	}
	star := envoy.Scope{Table: tableName, Host: "*", PerHost: perHost}
	put := func(m interface {
		Resource() (*resource.Resource, error)
	},
	) {
		r, err := m.Resource()
		if err != nil {
			x.t.Fatal(err)
		}
		x.res[r.Name] = r
	}
	for _, h := range hosts {
		v := envoy.VirtualHost{Host: h}
		if perHost {
			put(envoy.Scope{Table: tableName, Host: h, PerHost: true, VirtualHosts: []envoy.VirtualHost{v}})
		} else {
			star.VirtualHosts = append(star.VirtualHosts, v)
		}
	}
	put(star)
	put(envoy.Listener{Name: tableName, Address: "127.0.0.1", Port: 80, Chains: []envoy.Chain{{Name: tableName, PerHost: perHost}}})
	if _, err := x.srv.Apply(x.t.Context(), x.update(false)); err != nil {
		x.t.Fatal(err)
	}
}

const tableName = "ns/gw/80"

func TestRetainedScopesAreRemovedAfterDrainTime(t *testing.T) {
	for name, tt := range map[string]struct{ reported, want time.Duration }{
		"reported drain time":                 {30 * time.Second, 30 * time.Second},
		"unknown drain time uses the default": {-1, defaultDrainTime},
		"zero drain time uses the minimum":    {0, minDrainTime},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				x := startLoop(t, tt.reported)
				x.applyTable(false, "a.test")
				before := time.Now()
				x.applyTable(true, "a.test", "b.test")
				if took := time.Since(before); took > 0 {
					t.Errorf("applied after %s, want at once", took)
				}
				if o := x.srv.Observed(); len(o.Pending) > 0 {
					t.Errorf("pending: %v", o.Pending)
				}
				time.Sleep(tt.want - time.Nanosecond)
				if at, ok := x.removed(tableName + "|*"); ok {
					t.Fatalf("removed after %s", at)
				}
				time.Sleep(2 * time.Nanosecond)
				synctest.Wait()
				if _, ok := x.removed(tableName + "|*"); !ok {
					t.Error("not removed")
				}
			})
		})
	}
}

func TestScopesRetainedLaterGetFullDrainTime(t *testing.T) {
	const drains = 30 * time.Second
	synctest.Test(t, func(t *testing.T) {
		x := startLoop(t, drains)
		x.applyTable(false, "a.test")
		x.applyTable(true, "a.test", "b.test")
		time.Sleep(drains / 2)
		x.applyTable(false, "a.test")
		time.Sleep(drains)
		synctest.Wait()
		var gone []string
		for _, n := range []string{"|*", "|*others", "|a.test", "|b.test"} {
			if _, ok := x.removed(tableName + n); ok {
				gone = append(gone, n)
			}
		}
		if len(gone) > 0 {
			t.Fatalf("scopes removed too early: %q", gone)
		}
		time.Sleep(drains)
		synctest.Wait()
		for _, n := range []string{"|*others", "|a.test", "|b.test"} {
			if _, ok := x.removed(tableName + n); !ok {
				gone = append(gone, n)
			}
		}
		if len(gone) > 0 {
			t.Errorf("not removed: %q", gone)
		}
		if _, ok := x.removed(tableName + "|*"); ok {
			t.Error("a desired scope was removed")
		}
	})
}
