package ha

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"aether.io/aether/internal/model/object"
)

const discoveryService = "discovery"

func TestPeersAreOtherReadyPodsOfDiscoveryService(t *testing.T) {
	r := NewReplicas("aether-system", discoveryService, "me")
	change := func(namespace, service string, endpoints ...discoveryv1.Endpoint) bool {
		k := object.Key{Kind: object.EndpointSlice, Namespace: namespace, Name: "s"}
		return r.Observe([]object.Change{{Key: k, Object: &discoveryv1.EndpointSlice{
			ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: "s", Labels: map[string]string{discoveryv1.LabelServiceName: service}}, Endpoints: endpoints,
		}}})
	}
	pod := func(name string, ready bool) discoveryv1.Endpoint {
		return discoveryv1.Endpoint{TargetRef: &corev1.ObjectReference{Kind: "Pod", Name: name}, Conditions: discoveryv1.EndpointConditions{Ready: &ready}}
	}
	want := func(when string, changed, others, wantChanged, wantOthers bool) {
		t.Helper()
		if changed != wantChanged || others != wantOthers {
			t.Errorf("%s: changed %t, others %t", when, changed, others)
		}
	}
	want("only this pod", change("aether-system", discoveryService, pod("me", true)), r.HasPeers(), false, false)
	want("peer not ready", change("aether-system", discoveryService, pod("me", true), pod("you", false)), r.HasPeers(), false, false)
	want("another Service", change("aether-system", "web", pod("you", true)), r.HasPeers(), false, false)
	want("another namespace", change("shop", discoveryService, pod("you", true)), r.HasPeers(), false, false)
	changed := change("aether-system", discoveryService, pod("me", true), pod("you", true))
	want("peer ready", changed, r.HasPeers(), true, true)
	changed = change("aether-system", discoveryService, pod("you", true), pod("they", true))
	want("two peers without this pod", changed, r.HasPeers(), false, true)
	changed = r.Observe([]object.Change{{Key: object.Key{Kind: object.EndpointSlice, Namespace: "aether-system", Name: "s"}}})
	want("all are gone", changed, r.HasPeers(), true, false)
}
