//go:build component

package quarantine_test

import (
	"fmt"
	"testing"

	corev1 "k8s.io/api/core/v1"

	configv1 "aether.io/aether/api/config/v1"
)

func authPolicy(generation int64, fields string) *configv1.AuthPolicy {
	p := decode(&configv1.AuthPolicy{}, `{kind: AuthPolicy, metadata: {name: staff, namespace: default},
  spec: {targetRefs: [{group: gateway.networking.k8s.io, kind: HTTPRoute, name: r0}], `+fields+`}}`)
	p.Generation = generation
	return p
}

// The earlier version of the policy allows everything, so it must not take the rejected version's place.
func TestRejectedAuthPolicyClosesOnlyItsTargets(t *testing.T) {
	r := start(t)
	users := decode(&corev1.Secret{}, `{kind: Secret, metadata: {name: users, namespace: default}}`)
	users.Data = map[string][]byte{configv1.BasicAuthKey: []byte("ann:{SHA}w0mcJylzCn+AfvuGdqkty2+KP48=")}
	r.apply(append(gateway("Single"), append(service(t, "b"), users, route("r0", "b", 1, false), route("r1", "b", 1, false), authPolicy(1, "public: true"))...)...)
	r.waitForResponse("r0", "200 b")

	stop := r.startTraffic("r1")
	r.apply(authPolicy(2, `basic: {secretRef: {name: users}, realm: `+poison+`}`), route("r2", "b", 1, false))
	r.waitForResponse("r0", "500")
	r.waitForResponse("r2", "200 b")
	r.eventually("the number of stored quarantine entries", "1", func() string { return fmt.Sprint(len(r.quarantined())) })

	r.restart(route("r3", "b", 1, false))
	r.waitForResponse("r3", "200 b")
	r.waitForResponse("r0", "500")

	r.apply(authPolicy(3, `basic: {secretRef: {name: users}}`))
	r.waitForResponse("r0", "401")
	if failed := stop(); len(failed) > 0 {
		t.Errorf("%d requests to another route failed, the first: %s", len(failed), failed[0])
	}
}
