package routing

import (
	"bytes"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/scope"
)

func (g *generator) authPolicy(m metav1.ObjectMeta) *configv1.AuthPolicy {
	name := func() gatewayv1.ObjectName { return pick[gatewayv1.ObjectName](g, "one", "two", "three") }
	return &configv1.AuthPolicy{ObjectMeta: m, Spec: configv1.AuthPolicySpec{
		TargetRefs: []gatewayv1.LocalPolicyTargetReferenceWithSectionName{{LocalPolicyTargetReference: gatewayv1.LocalPolicyTargetReference{
			Group: gatewayv1.GroupName, Kind: pick[gatewayv1.Kind](g, "Gateway", "ListenerSet", "HTTPRoute", "GRPCRoute"), Name: name(),
		}}},
		Binding: g.IntN(3) == 0, Merge: g.IntN(2) == 0,
		ClientIP: maybe(g, configv1.ClientIPFilter{Deny: []configv1.CIDR{pick[configv1.CIDR](g, "192.0.2.0/24", "::/0", "garbage")}}),
		External: maybe(g, configv1.ExternalAuth{
			Protocol:   pick(g, configv1.ExternalAuthHTTP, configv1.ExternalAuthGRPC),
			BackendRef: gatewayv1.BackendObjectReference{Name: name(), Namespace: maybe(g, gatewayv1.Namespace(g.namespace())), Port: new(int32(80))},
		}),
	}}
}

func TestClientSecretReachesOnlyTheProxiesThatUseIt(t *testing.T) {
	r := newReplica(t)
	holders := 0
	for s, d := range r.apply(readManifests(t, "testdata/auth-policy.in.yaml")...).Resources {
		for _, c := range d.Changed {
			if !bytes.Contains(c.Payload, []byte("hunter2")) && !bytes.Contains(c.Payload, []byte("aHVudGVyMg==")) {
				continue
			}
			if holders++; s != scope.SharedPool() || c.TypeURL != envoy.SecretType {
				t.Errorf("%s of scope %s has the client secret", c.Name, s)
			}
		}
	}
	removed := 0
	for _, n := range r.apply(object.Change{Key: object.Key{Kind: object.AuthPolicy, Namespace: "shop", Name: "login"}}).Resources[scope.SharedPool()].Removed {
		if n.TypeURL == envoy.SecretType {
			removed++
		}
	}
	if holders != 2 || removed != 3 {
		t.Errorf("%d resources have the client secret, and %d secrets are removed with the policy; want 2 and 3", holders, removed)
	}
}

func TestAuthPolicyReportsTheListenersThatItCannotProtect(t *testing.T) {
	r := newReplica(t)
	r.apply(readManifests(t, "testdata/auth-policy-layer4.in.yaml")...)
	for name, want := range map[string]string{
		"gateway":  "the policy is attached; the policy does not protect the TLS, TCP and UDP listeners of Gateway shop/web (postgres, shop/extra/dns)",
		"listener": "the policy is attached",
		"public":   "the policy is attached",
	} {
		status := r.statuses[object.Key{Kind: object.AuthPolicy, Namespace: "shop", Name: name}].Value.(*gatewayv1.PolicyStatus)
		if got := status.Ancestors[0].Conditions[0]; got.Status != metav1.ConditionTrue || got.Message != want {
			t.Errorf("%s: Accepted is %s with the message %q, want True and %q", name, got.Status, got.Message, want)
		}
	}
}
