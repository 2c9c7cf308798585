package status_test

import (
	"slices"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/controller/status"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing"
)

func manyRoutes(n int) []routing.Status {
	out := make([]routing.Status, n)
	for i := range out {
		out[i] = routeStatus(1)
		out[i].Key = routeNamed(i)
	}
	return out
}

func TestRoutesOfALargeUpdateWaitLongerForProxies(t *testing.T) {
	runEngine(t, func(t *testing.T, e *fakeEnv, en *status.Engine) {
		const routes = 4000
		e.set(waiting)
		en.Update(append(manyRoutes(routes), gatewayStatus("http")))
		if nextBatch(); en.Backlog() != 0 {
			t.Errorf("the backlog is %d while the Gateway has no status, want 0", en.Backlog())
		}
		advance(3 * status.DefaultRolloutWait)
		if e.writes() != 1 || e.last(t).Key != gatewayKey || en.Backlog() != routes {
			t.Fatalf("%d writes and a backlog of %d, want only the Gateway written", e.writes(), en.Backlog())
		}
		if en.ProxiesChanged(); en.Backlog() != 0 {
			t.Errorf("the backlog is %d while the Gateway's status may be outdated, want 0", en.Backlog())
		}
		advance(2 * status.DefaultRolloutWait)
		if e.writes() != 1+routes || !en.Settled() {
			t.Errorf("%d writes after the wait, want %d", e.writes(), 1+routes)
		}
	})
}

func TestNotableOmitsOnlyHealthyRoutes(t *testing.T) {
	runEngine(t, func(t *testing.T, _ *fakeEnv, en *status.Engine) {
		with := func(i int, c metav1.Condition) routing.Status {
			s := routeStatus(1)
			parent := &s.Value.(*gatewayv1.RouteStatus).Parents[0]
			s.Key, parent.Conditions = routeNamed(i), append(parent.Conditions, c)
			return s
		}
		expect := func(update []routing.Status, want ...object.Key) {
			t.Helper()
			en.Update(update)
			advance(time.Minute)
			var got []object.Key
			for _, d := range en.Notable() {
				got = append(got, d.Key)
			}
			if !slices.Equal(got, want) {
				t.Errorf("got %v, want %v", got, want)
			}
		}
		resolved := metav1.Condition{Type: "ResolvedRefs", Status: metav1.ConditionTrue}
		expect([]routing.Status{
			gatewayStatus("http"), with(0, resolved),
			with(1, metav1.Condition{Type: "ResolvedRefs", Status: metav1.ConditionFalse}),
			with(2, metav1.Condition{Type: "PartiallyInvalid", Status: metav1.ConditionTrue}),
		}, gatewayKey, routeNamed(1), routeNamed(2))
		expect([]routing.Status{with(1, resolved), {Key: routeNamed(2)}}, gatewayKey)
		if got := en.Missing([]object.Key{routeNamed(1), routeNamed(2)}); !slices.Equal(got, []object.Key{routeNamed(2)}) {
			t.Errorf("missing %v, want only the deleted route", got)
		}
	})
}
