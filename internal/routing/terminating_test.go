package routing

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/key"
)

// Kubernetes deletes the AuthPolicies and routes of a namespace in any order.
func TestTerminatingNamespaceForwardsNoRequests(t *testing.T) {
	for name, forwards := range map[string]bool{"shop": false, "infra": false, "unrelated": true} {
		t.Run(name, func(t *testing.T) {
			gw, route := gatewayOf(key.Name{Namespace: "infra", Name: "web"}, "coxswain", "", 1), routeTo(web)
			gw.Object.(*gatewayv1.Gateway).Spec.Listeners[0].AllowedRoutes = &gatewayv1.AllowedRoutes{
				Namespaces: &gatewayv1.RouteNamespaces{From: new(gatewayv1.NamespacesFromAll)},
			}
			route.Object.(*gatewayv1.HTTPRoute).Spec.ParentRefs[0].Namespace = new(gatewayv1.Namespace("infra"))
			service := &corev1.Service{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "shop"}}
			service.Spec.Ports = []corev1.ServicePort{{Port: 80}}
			r := newReplica(t)
			if r.apply(classOf("coxswain"), gw, route, change(service, object.Service)); len(r.sharedPoolClusters()) != 1 {
				t.Fatal("the route has no cluster")
			}
			r.apply(change(&corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: name, DeletionTimestamp: new(metav1.Unix(1, 0))}}, object.Namespace))
			if got := len(r.sharedPoolClusters()) > 0; got != forwards {
				t.Errorf("the route forwards requests: %t, want %t", got, forwards)
			}
		})
	}
}
