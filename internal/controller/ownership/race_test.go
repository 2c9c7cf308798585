package ownership

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
)

// gate is a Store that blocks each request until the test releases it.
type gate struct {
	*fakeStore
	own  string // the release namespace
	next chan struct{}
}

// Namespaces does not block: the ClusterRoleBindings exist before the releases start.
func (gate) Namespaces(context.Context) ([]string, error) { return []string{"team-a", "team-b"}, nil }

// List blocks only for the other release's namespace, because only that release writes there.
func (g gate) List(ctx context.Context, namespace string) ([]coordinationv1.Lease, error) {
	if namespace != g.own {
		<-g.next
	}
	return g.fakeStore.List(ctx, namespace)
}

func (g gate) Create(ctx context.Context, l *coordinationv1.Lease) error {
	<-g.next
	return g.fakeStore.Create(ctx, l)
}

func (g gate) Update(ctx context.Context, l *coordinationv1.Lease) error {
	<-g.next
	return g.fakeStore.Update(ctx, l)
}

// steppedClaim is a Claim whose reconciliation advances one request at a time.
type steppedClaim struct {
	*Claim
	gate gate
	done chan error // result of the current reconciliation
}

func newSteppedClaim(t *testing.T, s *fakeStore, namespace string) *steppedClaim {
	t.Helper()
	g := gate{s, namespace, make(chan struct{})}
	c, err := New(Config{Store: g, Namespace: namespace, Release: "aether", Watches: Watches{Class: "coxswain"}})
	if err != nil {
		t.Fatal(err)
	}
	return &steppedClaim{Claim: c, gate: g}
}

func (l *steppedClaim) begin(t *testing.T) {
	l.done = make(chan error, 1)
	go func() { l.done <- l.reconcile(t.Context()) }()
	synctest.Wait()
}

// request releases one request, or reports that the reconciliation has finished.
func (l *steppedClaim) request(t *testing.T) (over bool) {
	t.Helper()
	synctest.Wait()
	select {
	case err := <-l.done:
		if err != nil {
			t.Error(err)
		}
		l.done <- nil
		return true
	case l.gate.next <- struct{}{}:
		synctest.Wait()
		return false
	}
}

func (l *steppedClaim) finish(t *testing.T) {
	t.Helper()
	for over := false; !over; { // maxSteps bounds this loop
		over = l.request(t)
	}
}

// Two releases are installed in the same second. For every interleaving of their requests, at most one
// is active at any time, and one becomes active soon.
func TestSimultaneousInstallsAreNeverBothActive(t *testing.T) {
	const most = 12 // requests in two reconciliations
	for schedule := range 1 << most {
		synctest.Test(t, func(t *testing.T) {
			s := &fakeStore{leases: map[string]coordinationv1.Lease{}}
			a, b := newSteppedClaim(t, s, "team-a"), newSteppedClaim(t, s, "team-b")
			check := func(when string) {
				t.Helper()
				if a.CheckActive() == nil && b.CheckActive() == nil {
					t.Fatalf("schedule %012b, %s: both are active", schedule, when)
				}
			}
			a.begin(t)
			b.begin(t)
			for i := range most {
				if one := map[bool]*steppedClaim{true: a, false: b}[schedule>>i&1 == 1]; !one.request(t) {
					check(fmt.Sprintf("request %d", i))
				}
			}
			a.finish(t)
			b.finish(t)
			check("after the first reconciliation")
			for round := range 3 {
				time.Sleep(renewInterval)
				for _, one := range []*steppedClaim{a, b} {
					one.begin(t)
					one.finish(t)
					check(fmt.Sprintf("round %d", round))
				}
			}
			if a.CheckActive() != nil && b.CheckActive() != nil {
				t.Fatalf("schedule %012b: neither is active: %v; %v", schedule, a.CheckActive(), b.CheckActive())
			}
		})
		if t.Failed() {
			return
		}
	}
}
