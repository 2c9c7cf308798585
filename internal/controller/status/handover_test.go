package status_test

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"aether.io/aether/internal/controller/status"
	"aether.io/aether/internal/routing"
)

// A replica becomes the leader while another one, which has all proxies, does not report them.
func TestNewLeaderWaitsForOtherReplicas(t *testing.T) {
	for name, c := range map[string]struct {
		then       func(e *fakeEnv, en *status.Engine, partial *atomic.Bool)
		wait       time.Duration
		wantStatus metav1.ConditionStatus
	}{
		"the replica reports": {func(e *fakeEnv, _ *status.Engine, partial *atomic.Bool) {
			e.set(live)
			partial.Store(false)
		}, time.Second, metav1.ConditionTrue},
		"the replica stops and its proxies reconnect": {func(e *fakeEnv, en *status.Engine, partial *atomic.Bool) {
			partial.Store(false)
			en.ProxiesChanged()
			advance(4 * time.Second)
			e.set(live)
		}, time.Second, metav1.ConditionTrue},
		"the replica stops and had no proxies": {func(_ *fakeEnv, _ *status.Engine, partial *atomic.Bool) {
			partial.Store(false)
		}, 6 * time.Second, metav1.ConditionFalse},
		"the replica never reports": {func(*fakeEnv, *status.Engine, *atomic.Bool) {}, status.DefaultGrace, metav1.ConditionUnknown},
		"the route is edited": {func(_ *fakeEnv, en *status.Engine, _ *atomic.Bool) {
			en.Update([]routing.Status{routeStatus(2)})
		}, time.Second, metav1.ConditionUnknown},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				e, partial := &fakeEnv{}, &atomic.Bool{}
				partial.Store(true)
				en, err := status.New(status.Config{Observer: e, Sink: e, Partial: partial.Load})
				if err != nil {
					t.Fatal(err)
				}
				ctx, cancel := context.WithCancel(t.Context())
				defer cancel()
				go func() { _ = en.Run(ctx) }()
				en.SetLeader(false)
				en.Update([]routing.Status{routeStatus(1)})
				advance(time.Second)
				en.SetLeader(true)
				advance(10 * time.Second)
				c.then(e, en, partial)
				en.ProxiesChanged()
				advance(c.wait)
				if got := routeCondition(t, e.last(t)); e.writes() != 1 || got.Status != c.wantStatus {
					t.Errorf("%d writes, the last one %+v; want one with status %s", e.writes(), got, c.wantStatus)
				}
			})
		})
	}
}
