//go:build component

package quarantine_test

import (
	"fmt"
	"testing"

	trafficv1 "aether.io/aether/api/config/v1/traffic"
	"aether.io/aether/internal/model/object"
)

// policy returns a TrafficPolicy for the Gateway. If bad is true, it puts the poison into the route scope.
func policy(generation int64, bad bool) object.Object {
	mediaType := "text/plain"
	if bad {
		mediaType = "text" + poison
	}
	o := decode(&trafficv1.TrafficPolicy{}, `
kind: TrafficPolicy
metadata: {name: p, namespace: default}
spec:
  targetRefs: [{group: gateway.networking.k8s.io, kind: Gateway, name: web}]
  compression: {algorithms: [Gzip], contentTypes: [`+mediaType+`]}`)
	o.Generation = generation
	return o
}

func TestRejectedTrafficPolicyTakesNoTrafficDown(t *testing.T) {
	r := start(t)
	entry := func() string {
		all := r.quarantined()
		v, is := all[keyOf(policy(1, false))]
		return fmt.Sprintf("%d entries, policy: %t, fallback: %t", len(all), is, v.Fallback != nil)
	}
	// The routes are as new as the policy, but must not be blamed.
	objects := append(gateway("Single"), append(service(t, "old"), service(t, "new")...)...)
	r.apply(append(objects, policy(1, true), route("r0", "old", 1, false), route("r1", "old", 1, false), route("r2", "old", 1, false))...)
	r.waitForResponse("r0", "200 old")
	r.eventually("the quarantine store", "1 entries, policy: true, fallback: false", entry)

	r.apply(policy(2, false), route("r1", "new", 2, false))
	r.conditionBecomes("r1", "True Programmed at 2")
	r.eventually("the quarantine store", "0 entries", entry)

	stop := r.startTraffic("r0", "r1", "r2")
	r.apply(policy(3, true), route("r0", "new", 2, false))
	r.waitForResponse("r0", "200 new")
	r.eventually("the quarantine store", "1 entries, policy: true, fallback: true", entry)
	if bad := stop(); len(bad) > 0 {
		t.Errorf("requests failed: %q", bad)
	}
}
