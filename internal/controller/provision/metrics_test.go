package provision

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/prometheus/client_golang/prometheus"
	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/infra"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/test/framework/must"
)

func TestReadinessMetricOfADedicatedGateway(t *testing.T) {
	e := must.Get(New(Config{Client: &rest.Config{}, Namespace: "aether-system", Selector: map[string]string{"app": "shared"}}))(t)
	registry := prometheus.NewPedanticRegistry()
	registry.MustRegister(e.Collector())
	expect := func(when string, want ...float64) {
		t.Helper()
		var got []float64
		for _, family := range must.Get(registry.Gather())(t) {
			for _, m := range family.GetMetric() {
				series := family.GetName()
				for _, label := range m.GetLabel() {
					series += " " + label.GetName() + "=" + label.GetValue()
				}
				if series != "aether_dedicated_gateway_ready gateway=web gateway_namespace=shop" {
					t.Errorf("%s: unexpected series %s", when, series)
				}
				got = append(got, m.GetGauge().GetValue())
			}
		}
		if !cmp.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", when, got, want)
		}
	}
	gw, shared := key.Name{Namespace: "shop", Name: "web"}, key.Name{Namespace: "shop", Name: "shared"}
	at := key.Name{Namespace: "shop", Name: "web-coxswain"}
	meta := metav1.ObjectMeta{Labels: map[string]string{infra.ManagedByLabel: infra.FieldManager, discoveryv1.LabelServiceName: at.Name}}
	slice := func(endpoints ...discoveryv1.Endpoint) []object.Change {
		return []object.Change{{Key: at.Object(object.EndpointSlice), Object: &discoveryv1.EndpointSlice{ObjectMeta: meta, Endpoints: endpoints}}}
	}

	e.Update([]object.Change{{Key: at.Object(object.Service), Object: &corev1.Service{ObjectMeta: meta}}}, map[key.Name]*infra.Spec{
		gw: {Gateway: gw, Class: "coxswain", Dedicated: true}, shared: {Gateway: shared, Class: "coxswain"},
	}, false)
	expect("before the initial sync")
	e.Update(slice(discoveryv1.Endpoint{Conditions: discoveryv1.EndpointConditions{Ready: new(false)}}), nil, true)
	expect("with an unready pod", 0)
	e.Update(slice(discoveryv1.Endpoint{}), nil, true)
	expect("with a ready pod", 1)
	e.Update(slice(), nil, true)
	expect("without pods", 0)
	e.Update(nil, map[key.Name]*infra.Spec{gw: nil}, true)
	expect("after the Gateway's deletion")
}
