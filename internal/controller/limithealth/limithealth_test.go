package limithealth

import (
	"testing"

	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
)

// pool is a fleet in which only the shared proxies have shared limits.
type pool []fleet.Proxy

func (p pool) Proxies() []fleet.Proxy { return p }

func (pool) Holds(s scope.Scope, _ resource.Name) bool { return s.IsSharedPool() }

func TestOnlyConnectedProxiesWithSharedLimitsAreReported(t *testing.T) {
	works := fleet.Status{KnowsExtensions: true, Checks: []fleet.Check{{Name: fleet.CheckRateLimitStore, State: fleet.CheckOK}}}
	fails := fleet.Status{KnowsExtensions: true, Checks: []fleet.Check{{Name: fleet.CheckRateLimitStore, State: fleet.CheckFailed, Reason: "OOM"}}}
	old := fleet.Status{Checks: []fleet.Check{{Name: fleet.CheckTelemetry, State: fleet.CheckOK}}}
	count, message := diagnose(pool{
		{Peer: fleet.Peer{ID: "works"}, Scope: scope.SharedPool(), Connected: true, Status: works},
		{Peer: fleet.Peer{ID: "fails"}, Scope: scope.SharedPool(), Connected: true, Status: fails},
		{Peer: fleet.Peer{ID: "old"}, Scope: scope.SharedPool(), Connected: true, Status: old},
		{Peer: fleet.Peer{ID: "starts"}, Scope: scope.SharedPool(), Connected: true},
		{Peer: fleet.Peer{ID: "gone"}, Scope: scope.SharedPool(), Status: fails},
		{Peer: fleet.Peer{ID: "agent"}, Scope: scope.Mesh(), Connected: true, Status: old},
	})
	const want = "shared rate limits count per proxy on fails: OOM; old: proxies of 0.3.0 and earlier cannot share limits, so upgrade them"
	if count != 2 || message != want {
		t.Errorf("got %d proxies: %s", count, message)
	}
}
