//go:build component

// Package quarantine_test injects configuration that a real Envoy rejects. It checks that the
// responsible route is quarantined, that statuses report it and that other routes keep working.
package quarantine_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"go.uber.org/goleak"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/model/object"
)

func TestMain(m *testing.M) {
	goleak.VerifyTestMain(m, goleak.IgnoreAnyFunction("net/http.(*persistConn).readLoop"), goleak.IgnoreAnyFunction("net/http.(*persistConn).writeLoop"))
}

// Both routeScopes modes must isolate a bad route. In Single mode all hosts share one resource, which
// Envoy rejects as a whole.
func TestRejectedRouteDoesNotBlockOthers(t *testing.T) {
	for _, mode := range []string{"Single", "PerHost"} {
		t.Run(mode, func(t *testing.T) {
			r := start(t)
			objects := append(gateway(mode), append(service(t, "old"), service(t, "new")...)...)
			for i := range 6 {
				objects = append(objects, route(fmt.Sprintf("r%d", i), "old", 1, false))
			}
			r.apply(objects...)
			r.waitForResponse("r0", "200 old")

			// One bad edit, one good edit, one new route, in one batch.
			r.apply(route("r3", "new", 2, true), route("r4", "new", 2, false), route("r9", "new", 1, false))
			r.waitForResponse("r4", "200 new")
			r.waitForResponse("r9", "200 new")
			r.conditionBecomes("r3", "False RefusedByProxy at 2")
			r.conditionBecomes("r4", "True")
			r.conditionBecomes("r9", "True")
			if got := r.get("r3.example.com"); got != "200 old" {
				t.Errorf("the rejected route returned %q, want 200 old from its last known good version", got)
			}

			// Edits to other routes still take effect.
			r.apply(route("r5", "new", 2, false))
			r.waitForResponse("r5", "200 new")
			r.conditionBecomes("r5", "True")
			r.conditionBecomes("r3", "False RefusedByProxy at 2")

			// Fixing the route releases it from quarantine.
			r.apply(route("r3", "new", 3, false))
			r.waitForResponse("r3", "200 new")
			r.conditionBecomes("r3", "True Programmed at 3")
		})
	}
}

// At startup the controller has no last known good versions to fall back on.
func TestBadRoutesAtStartupAreIsolated(t *testing.T) {
	r := start(t)
	objects := append(gateway("Single"), service(t, "b")...)
	for i := range 20 {
		objects = append(objects, object.Object(route(fmt.Sprintf("r%d", i), "b", 1, i == 7 || i == 13)))
	}
	r.apply(objects...)
	for _, good := range []string{"r0", "r6", "r8", "r12", "r14", "r19"} {
		r.waitForResponse(good, "200 b")
	}
	r.conditionBecomes("r7", "False RefusedByProxy at 1")
	r.conditionBecomes("r13", "False RefusedByProxy at 1")
	r.conditionBecomes("r19", "True")
}

// Neither bisection nor a controller restart may interrupt traffic to valid routes.
func TestBisectionDoesNotInterruptWorkingRoutes(t *testing.T) {
	r := start(t)
	objects := append(gateway("Single"), append(service(t, "old"), service(t, "new")...)...)
	var all []string
	for i := range 20 {
		all = append(all, fmt.Sprintf("r%d", i))
		objects = append(objects, route(all[i], "old", 1, false))
	}
	r.apply(objects...)
	for _, name := range all {
		r.waitForResponse(name, "200 old")
	}
	checkNoFailures := func(what string, stop func() []string) {
		t.Helper()
		if bad := stop(); len(bad) > 0 {
			t.Errorf("%s: %d requests failed, the first: %s", what, len(bad), bad[0])
		}
	}

	stop := r.startTraffic(all...)
	r.apply(route("r7", "new", 2, true), route("r8", "new", 2, false))
	r.waitForResponse("r8", "200 new")
	r.conditionBecomes("r7", "False RefusedByProxy at 2")
	checkNoFailures("a bad edit", stop)
	if got := r.get("r7.example.com"); got != "200 old" {
		t.Errorf("the rejected route returned %q, want 200 old from its last known good version", got)
	}
	r.eventually("the number of stored quarantine entries", "1", func() string { return fmt.Sprint(len(r.quarantined())) })

	probes := r.probes.Load()
	stop = r.startTraffic(all...)
	r.restart()
	r.conditionBecomes("r7", "False RefusedByProxy at 2")
	r.conditionBecomes("r19", "True")
	checkNoFailures("a restart", stop)
	if n := r.probes.Load() - probes; n > 0 {
		t.Errorf("%d probes ran for a route that was already quarantined", n)
	}

	stop = r.startTraffic(slices.DeleteFunc(slices.Clone(all), func(name string) bool { return name == "r12" })...)
	r.restart(route("r12", "new", 2, true))
	r.conditionBecomes("r12", "False RefusedByProxy at 2")
	r.conditionBecomes("r7", "False RefusedByProxy at 2")
	r.conditionBecomes("r19", "True")
	r.waitForResponse("r12", "404")
	checkNoFailures("a bad edit while no controller ran", stop)
	if got := r.get("r7.example.com"); got != "200 old" {
		t.Errorf("after the restart the rejected route returned %q, want 200 old", got)
	}
	if r.probes.Load() == probes {
		t.Error("no probe ran")
	}

	r.apply(route("r12", "new", 3, false), route("r7", "new", 3, false))
	r.waitForResponse("r12", "200 new")
	r.waitForResponse("r7", "200 new")
	r.conditionBecomes("r12", "True Programmed at 3")
}

// Good and bad edits arrive at random, including during bisection, and the controller restarts
// occasionally. Every route must keep serving throughout.
func TestRandomEditsAndRestartsLoseNoRequests(t *testing.T) {
	// More restarts would be slow, because the proxy's reconnect backoff grows with each one.
	const seed, routes, rounds, maxRestarts = 1, 12, 25, 2
	random := rand.New(rand.NewPCG(seed, seed))
	r := start(t)
	objects := append(gateway("Single"), append(service(t, "old"), service(t, "new")...)...)
	var all []string
	for i := range routes {
		all = append(all, fmt.Sprintf("r%d", i))
		objects = append(objects, route(all[i], "old", 1, false))
	}
	r.apply(objects...)
	for _, name := range all {
		r.waitForResponse(name, "200")
	}
	bad := map[string]bool{}
	edit := func(round int) *gatewayv1.HTTPRoute {
		name := all[random.IntN(routes)]
		bad[name] = random.IntN(3) == 0
		return route(name, []string{"old", "new"}[random.IntN(2)], int64(2+round), bad[name])
	}
	stop := r.startTraffic(all...)
	restarts := 0
	for round := range rounds {
		switch random.IntN(5) {
		case 0: // wait until the quarantine entries are stored for the next controller
			r.settled(bad)
			if restarts < maxRestarts {
				restarts++
				r.restart()
			}
		default:
			r.apply(edit(round))
		}
	}
	r.settled(bad)
	if restarts < maxRestarts || len(r.quarantined()) == 0 {
		t.Errorf("the seed gives too little coverage: %d restarts, quarantine entries %v", restarts, r.quarantined())
	}
	if failed := stop(); len(failed) > 0 {
		t.Errorf("%d requests failed, the first: %s", len(failed), failed[0])
	}
}
