package election_test

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"aether.io/aether/internal/kube/election"
	"aether.io/aether/test/framework/must"
)

// replica is one candidate.
type replica struct {
	*election.Election
	name    string
	stop    context.CancelFunc
	done    chan error
	metrics *prometheus.Registry
}

// leaderGauge returns the value of aether_leader, the only metric.
func (r *replica) leaderGauge(t *testing.T) float64 {
	t.Helper()
	return must.Get(r.metrics.Gather())(t)[0].GetMetric()[0].GetGauge().GetValue()
}

// fixture runs candidates against one lease and records which of them lead.
type fixture struct {
	t     *testing.T
	lease *lease

	mu         sync.Mutex
	leaders    []string
	terms      int
	maxLeaders int           // maximum number of simultaneous leaders
	accessible []bool        // for each access callback, whether the Lease was accessible
	linger     time.Duration // how long Lead takes to return after cancellation
	fail       chan error    // makes Lead return early
}

// withFixture runs a test with a fake clock and checks that there were never two leaders.
func withFixture(t *testing.T, test func(*testing.T, *fixture)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		h := &fixture{t: t, lease: &lease{}, fail: make(chan error)}
		test(t, h)
		if h.maxLeaders > 1 {
			t.Errorf("%d replicas were leader at the same time", h.maxLeaders)
		}
	})
}

func (h *fixture) start(name string) *replica {
	h.t.Helper()
	metrics := prometheus.NewRegistry()
	e, err := election.New(election.Config{
		Lock: &fakeLock{lease: h.lease, identity: name}, OnLeaseAccess: h.onAccess, Registerer: metrics,
		Lead: func(ctx context.Context) error { return h.lead(ctx, name) },
	})
	if err != nil {
		h.t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	r := &replica{Election: e, name: name, stop: cancel, done: make(chan error, 1), metrics: metrics}
	go func() { r.done <- e.Run(ctx) }()
	synctest.Wait()
	return r
}

func (h *fixture) lead(ctx context.Context, name string) error {
	h.mu.Lock()
	h.leaders = append(h.leaders, name)
	h.terms++
	h.maxLeaders = max(h.maxLeaders, len(h.leaders))
	h.mu.Unlock()
	defer func() {
		h.mu.Lock()
		defer h.mu.Unlock()
		h.leaders = slices.DeleteFunc(h.leaders, func(s string) bool { return s == name })
	}()
	select {
	case err := <-h.fail:
		return err
	case <-ctx.Done():
		advance(h.linger)
		return ctx.Err()
	}
}

// advance advances the fake clock.
func advance(d time.Duration) {
	<-time.After(d)
	synctest.Wait()
}

func (h *fixture) onAccess(err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.accessible = append(h.accessible, err == nil)
}

func (h *fixture) want(names ...string) {
	h.t.Helper()
	h.mu.Lock()
	defer h.mu.Unlock()
	if !slices.Equal(h.leaders, names) {
		h.t.Fatalf("leaders = %v, want %v", h.leaders, names)
	}
}

func (h *fixture) end(r *replica) {
	h.t.Helper()
	r.stop()
	if err := <-r.done; !errors.Is(err, context.Canceled) {
		h.t.Errorf("%s: %v", r.name, err)
	}
}

func TestLeaderReleasesLeaseAfterItsWorkStops(t *testing.T) {
	withFixture(t, func(t *testing.T, h *fixture) {
		a, b := h.start("a"), h.start("b")
		h.want("a")
		advance(time.Hour)
		h.want("a")
		h.linger = 4 * time.Second // no other replica may lead during a slow shutdown
		h.end(a)
		h.want()
		if h.lease.holder() != "" {
			t.Fatalf("%q holds the lease", h.lease.holder())
		}
		advance(5 * time.Second) // long enough for b's next attempt, but not for the lease to expire
		h.want("b")
		if b.leaderGauge(t) != 1 || a.leaderGauge(t) != 0 {
			t.Error("aether_leader must be 1 for b only")
		}
		h.linger = 0
		h.end(b)
	})
}

func TestLeaderStepsDownWhenRenewalFails(t *testing.T) {
	withFixture(t, func(t *testing.T, h *fixture) {
		a, b := h.start("a"), h.start("b")
		h.lease.set(true)
		advance(election.DefaultRenew + 2*election.DefaultRetry)
		h.want()
		advance(10 * time.Minute)
		h.want()
		h.lease.set(false)
		advance(election.DefaultLease + 5*time.Second)
		if len(h.leaders) != 1 {
			t.Fatalf("leaders = %v, want exactly one", h.leaders)
		}
		h.end(a)
		h.end(b)
		if !slices.Equal(h.accessible, []bool{false, false, true, true}) { // one failure and one recovery per replica
			t.Errorf("lease access callbacks = %v, want two failures, then two recoveries", h.accessible)
		}
	})
}

func TestShortOutageDoesNotEndTerm(t *testing.T) {
	withFixture(t, func(t *testing.T, h *fixture) {
		a := h.start("a")
		for range 5 {
			advance(time.Minute)
			h.lease.set(true)
			advance(election.DefaultRenew - election.DefaultRetry)
			h.lease.set(false)
		}
		advance(time.Minute)
		h.want("a")
		if h.terms != 1 {
			t.Errorf("%d terms", h.terms)
		}
		h.end(a)
	})
}

func TestShutdownIsPromptWhileAPIIsDown(t *testing.T) {
	withFixture(t, func(t *testing.T, h *fixture) {
		a := h.start("a")
		h.want("a")
		h.lease.set(true)
		before := time.Now()
		h.end(a)
		if took := time.Since(before); took > 5*time.Second {
			t.Errorf("shutdown took %s", took)
		}
	})
}

func TestStoppingBeforeTheElection(t *testing.T) {
	withFixture(t, func(_ *testing.T, h *fixture) {
		h.lease.set(true)
		a := h.start("a")
		advance(time.Minute)
		h.end(a)
		h.want()
	})
}

// A crashed leader does not release its lease, so the next replica must wait for it to expire.
func TestLeaseOfCrashedLeaderExpires(t *testing.T) {
	withFixture(t, func(_ *testing.T, h *fixture) {
		a := h.start("a")
		h.lease.set(true) // prevents a from releasing the lease
		h.end(a)
		h.lease.set(false)
		b := h.start("b")
		h.want()
		advance(election.DefaultLease + 3*election.DefaultRetry) // the next try is up to 2.2 times DefaultRetry away
		h.want("b")
		h.end(b)
	})
}

func TestRunFailsWhenLeadReturnsEarly(t *testing.T) {
	for name, failure := range map[string]error{"with an error": errors.New("broken"), "without": nil} {
		t.Run(name, func(t *testing.T) {
			withFixture(t, func(t *testing.T, h *fixture) {
				a := h.start("a")
				h.fail <- failure
				if err := <-a.done; err == nil || failure != nil && !errors.Is(err, failure) {
					t.Errorf("Run: %v", err)
				}
			})
		})
	}
}
