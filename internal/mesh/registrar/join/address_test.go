package join

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"
	gatewayv1beta1 "sigs.k8s.io/gateway-api/apis/v1beta1"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/model/object"
)

func TestGuardedAddressesAreOmitted(t *testing.T) {
	d := newJoin().Apply([]object.Change{
		service("cart"), pod("claims", "168.63.129.16", enrolled),
		sliceOf("s", "cart", at("127.0.0.1", ""), at("169.254.0.9", ""), at("168.63.129.16", "claims"), at("203.0.113.1", "")),
	})
	if diff := cmp.Diff([]string{"endpoint 203.0.113.1 plaintext"}, describe(t, d)); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestEnrolledPodOfAnotherNamespaceNeedsAGrant(t *testing.T) {
	inBank := func(p *corev1.Pod) { p.Namespace = "bank" }
	grant := change(object.ReferenceGrant, &gatewayv1beta1.ReferenceGrant{
		ObjectMeta: metav1.ObjectMeta{Namespace: "bank", Name: "shop"},
		Spec: gatewayv1.ReferenceGrantSpec{
			From: []gatewayv1.ReferenceGrantFrom{{Group: discoveryv1.GroupName, Kind: "EndpointSlice", Namespace: "shop"}},
			To:   []gatewayv1.ReferenceGrantTo{{Kind: "Pod"}},
		},
	}, nil)
	j := newJoin()
	j.Apply([]object.Change{service("cart", headless), pod("own", "10.0.0.1", enrolled), sliceOf("s", "cart", at("10.0.0.1", "own"), at("10.0.0.7", ""))})
	for _, step := range []struct {
		name                string
		change              object.Change
		endpoints, headless int
	}{
		{"the pod is not enrolled", pod("vault", "10.0.0.7", inBank), 2, 1},
		{"there is no grant", pod("vault", "10.0.0.7", inBank, enrolled), 1, 1},
		{"the grant matches", grant, 2, 2},
		{"the grant is deleted", object.Change{Key: grant.Key}, 1, 1},
	} {
		var record *meshv1.Service
		for _, r := range j.Apply([]object.Change{step.change}).Changed {
			if s, is := decode(t, r).(*meshv1.Service); is {
				record = s
			}
		}
		if record == nil || len(record.GetPorts()[0].GetEndpoints()) != step.endpoints || len(record.GetHeadlessIps()) != step.headless {
			t.Errorf("%s: published %v, want %d endpoints and %d headless addresses", step.name, record, step.endpoints, step.headless)
		}
	}
}
