package routing

import (
	"fmt"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
)

// conditionText formats a condition of a listener, Gateway or policy.
func conditionText(s Status, listener, kind string) string {
	var list []metav1.Condition
	switch v := s.Value.(type) {
	case *gatewayv1.GatewayStatus:
		list = v.Conditions
		for _, l := range v.Listeners {
			if string(l.Name) == listener {
				list = l.Conditions
			}
		}
	case *gatewayv1.PolicyStatus:
		list = v.Ancestors[0].Conditions
	}
	for _, c := range list {
		if c.Type == kind {
			return fmt.Sprintf("%s %s: %s", c.Status, c.Reason, c.Message)
		}
	}
	return "nothing"
}

// When a source rejects a Secret or ConfigMap, its last known good version stays in effect.
func TestRejectedObjectIsReportedByItsReferrers(t *testing.T) {
	infra := func(kind object.Kind, name string) object.Key {
		return object.Key{Kind: kind, Namespace: "infra", Name: name}
	}
	for name, c := range map[string]struct {
		scenario     string
		key, by      object.Key
		listener     string
		resource     string
		reason, said string
	}{
		"a listener's certificate": {
			"certificates", infra(object.Secret, "cert"), infra(object.Gateway, "web"), "good", "infra/cert",
			"InvalidCertificateRef", "certificateRef: Secret infra/cert",
		},
		"a listener's client CA bundle": {
			"client-validation", infra(object.ConfigMap, "ca"), infra(object.Gateway, "web"), "default", "infra/web/443/clients",
			"InvalidCACertificateRef", "caCertificateRef: ConfigMap infra/ca",
		},
		"a Gateway's backend client certificate": {
			"client-certificate", infra(object.Secret, "client"), infra(object.Gateway, "known"), "", "infra/client",
			"InvalidClientCertificateRef", "clientCertificateRef: Secret infra/client",
		},
		"a policy's CA bundle": {
			"backend-tls",
			object.Key{Kind: object.ConfigMap, Namespace: "shop", Name: "ca"},
			object.Key{Kind: object.BackendTLSPolicy, Namespace: "shop", Name: "parts-of-all"},
			"", "shop/parts-of-all/backend-ca",
			"InvalidCACertificateRef", "caCertificateRef: ConfigMap shop/ca",
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := newReplica(t)
			var own object.Change
			for _, ch := range readManifests(t, "testdata/"+c.scenario+".in.yaml") {
				if r.apply(ch); ch.Key == c.key {
					own = ch
				}
			}
			if own.Object == nil {
				t.Fatalf("there is no %s", c.key)
			}
			secret := resource.Name{TypeURL: envoy.SecretType, Name: c.resource}
			expect := func(when, want string, there bool) {
				t.Helper()
				if got := conditionText(r.statuses[c.by], c.listener, "ResolvedRefs"); got != want {
					t.Errorf("%s: ResolvedRefs is\n%s, want\n%s", when, got, want)
				}
				if got := r.resources[scope.SharedPool()][secret] != nil; got != there {
					t.Errorf("%s: %s is there: %v", when, secret, got)
				}
			}
			expect("at first", "True ResolvedRefs: every reference is resolved", true)
			before := r.state()
			rejected := fmt.Sprintf("False %s: %s: was rejected: data: too bad", c.reason, c.said)
			r.apply(object.Change{Key: c.key, Object: own.Object, Rejection: "data: too bad"})
			expect("refused", rejected+"; the last known good version is in effect", true)
			// A policy also reports that none of its CA references is currently valid.
			if want := "False NoValidCACertificate: " + c.said + ": was rejected: data: too bad; the last known good version is in effect"; c.by.Kind == object.BackendTLSPolicy {
				if got := conditionText(r.statuses[c.by], "", "Accepted"); got != want {
					t.Errorf("Accepted is\n%s, want\n%s", got, want)
				}
			}
			r.apply(own)
			requireEqual(t, before, r.state())
			r.apply(object.Change{Key: c.key})
			r.apply(object.Change{Key: c.key, Rejection: "data: too bad"})
			expect("rejected without an earlier version", rejected, false)
			r.apply(own)
			requireEqual(t, before, r.state())
		})
	}
}
