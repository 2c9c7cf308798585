package kube_test

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"

	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"

	"aether.io/aether/internal/controller/status"
	"aether.io/aether/internal/controller/status/kube"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/report"
	"aether.io/aether/test/framework/must"
)

func TestIngressNeedsRequestsOnlyForANewAddress(t *testing.T) {
	const old, ours = "192.0.2.1", "192.0.2.2"
	stored := &networkingv1.Ingress{
		TypeMeta:   metav1.TypeMeta{APIVersion: "networking.k8s.io/v1", Kind: "Ingress"},
		ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "web", UID: "u"},
	}
	stored.Status.LoadBalancer.Ingress = []networkingv1.IngressLoadBalancerIngress{{IP: old}}
	var requests []string
	api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if requests = append(requests, r.Method); r.Method == http.MethodPut {
			if err := json.NewDecoder(r.Body).Decode(stored); err != nil {
				t.Error(err)
			}
		}
		w.Header().Set("Content-Type", "application/json")
		if err := json.NewEncoder(w).Encode(stored); err != nil {
			t.Error(err)
		}
	}))
	defer api.Close()
	sink := must.Get(kube.New(kube.Config{Client: &rest.Config{Host: api.URL}, ControllerName: "config.aether.io/gateway-controller", FieldManager: manager}))(t)
	k := object.Key{Kind: object.Ingress, Namespace: "shop", Name: "web"}
	document := func(ips ...string) status.Document {
		v := &report.IngressStatus{}
		for _, ip := range ips {
			v.LoadBalancer.Ingress = append(v.LoadBalancer.Ingress, networkingv1.IngressLoadBalancerIngress{IP: ip})
		}
		return status.Document{Key: k, UID: "u", Status: v}
	}
	write := func(d status.Document, address string, want ...string) {
		t.Helper()
		must.Get(sink.Write(t.Context(), d))(t)
		if got := stored.Status.LoadBalancer.Ingress; len(got) != 1 || got[0].IP != address || !slices.Equal(requests, want) {
			t.Errorf("addresses %v after %v, want %s after %v", got, requests, address, want)
		}
		requests = nil
	}
	if sink.HasOurs(stored) || !sink.Matches(stored, document()) || sink.Matches(stored, document(ours)) {
		t.Error("another controller's address must matter only if Aether has one to publish")
	}
	must.NoError(t, sink.Remove(t.Context(), k, "u"))
	write(document(), old)
	sink.Observe(k, stored)
	write(document(old), old)
	write(document(ours), ours, "GET", "PUT")
	write(document(old), old, "GET", "PUT") // before the watch delivers the first write
	sink.Observe(k, stored)
	sink.Forget([]object.Change{{Key: k}})
	write(document(old), old, "GET")
}
