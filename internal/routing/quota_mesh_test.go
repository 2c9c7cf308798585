package routing

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/meshquota"
)

func TestServicesAndRoutesShareTheMeshQuota(t *testing.T) {
	const limit = 100 // ports
	c := serviceParentConfig()
	c.MeshMemory = limit*meshquota.PortSize + meshquota.EndpointSize
	r := newReplicaOf(t, c)
	r.apply(readManifests(t, "testdata/service-consumers.in.yaml")...)
	// setPorts sets a Service that is older than the others, and returns the changed messages.
	setPorts := func(namespace string, ports int) map[object.Key]string {
		s := &corev1.Service{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: "a"}, Spec: corev1.ServiceSpec{ClusterIP: "10.96.9.9"}}
		for i := range ports {
			s.Spec.Ports = append(s.Spec.Ports, corev1.ServicePort{Port: int32(i + 1)})
		}
		return r.apply(change(s, object.Service)).OverQuota
	}
	expectRoute := func(want string) {
		t.Helper()
		parent := r.statuses[object.Key{Kind: object.HTTPRoute, Namespace: "shop", Name: "cart"}].Value.(*gatewayv1.RouteStatus).Parents[0]
		found := meta.FindStatusCondition(parent.Conditions, string(gatewayv1.RouteConditionAccepted))
		if got := found.Reason + ": " + found.Message; !strings.Contains(got, want) {
			t.Errorf("the route has %q, want %q", got, want)
		}
	}
	cart := object.Key{Kind: object.Service, Namespace: "shop", Name: "cart"}

	if got := setPorts("legacy", limit); len(got) > 0 {
		t.Errorf("a namespace outside the mesh has %v", got)
	}
	setPorts("web", limit)
	expectRoute("Accepted: ")

	if got := setPorts("shop", limit)[cart]; !strings.Contains(got, "mesh.memoryPerNamespace") {
		t.Errorf("the newer Service has %q, want a message that names the quota", got)
	}
	expectRoute("Service shop/cart is not in the mesh")

	if got, changed := setPorts("shop", limit-1)[cart]; got != "" || !changed {
		t.Errorf("the Service that fits again has %q, changed: %t", got, changed)
	}
	expectRoute("the namespace's Services also count")

	setPorts("shop", 1)
	expectRoute("Accepted: ")
}
