package routing

import (
	"bytes"
	"testing"

	corev1 "k8s.io/api/core/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/routing/infra"
)

// The owner of a dedicated Gateway can edit its Service, and with it the last known good parameters.
func TestStoredParametersGainNoRights(t *testing.T) {
	const external = `"backends":{"allowExternalNames":true}`
	own := func(parameters string) object.Change {
		return serviceOf(web, "coxswain", true, 10007, "192.0.2.2", infra.ParametersAnnotation, parameters)
	}
	superseded := serviceOf(web, "coxswain", false, 10008, "192.0.2.3",
		infra.ParametersAnnotation, `{"mode":"Dedicated"}`, infra.SupersededAnnotation, "2026-01-01T00:00:00Z")
	for name, tt := range map[string]struct {
		class             *bool
		services          []object.Change
		shared, dedicated bool // whether those proxies get the external name
	}{
		"the class does not forbid external names": {nil, []object.Change{own(`{"mode":"Dedicated",` + external + `}`)}, false, true},
		"the class forbids them":                   {new(false), []object.Change{own(`{"mode":"Dedicated",` + external + `}`)}, false, false},
		"the stored mode is Shared":                {nil, []object.Change{own(`{"mode":"Shared",` + external + `}`)}, false, true},
		"the shared Service still serves":          {nil, []object.Change{own(`{"mode":"Dedicated",` + external + `}`), superseded}, false, false},
	} {
		t.Run(name, func(t *testing.T) {
			class := classOf("coxswain")
			class.Object.(*gatewayv1.GatewayClass).Spec.ParametersRef = &gatewayv1.ParametersReference{
				Group: configv1.GroupName, Kind: configv1.KindGatewayParameters, Name: "class", Namespace: new(gatewayv1.Namespace("aether-system")),
			}
			service := gatewayWithExternalName()
			r := newWithServices(t)
			r.apply(append(append(tt.services, service...), class,
				parametersOf("aether-system", "class", configv1.GatewayParametersSpec{Backends: &configv1.BackendPolicy{AllowExternalNames: tt.class}}))...)
			has := func(s scope.Scope) bool {
				for _, res := range r.resources[s] {
					if bytes.Contains(res.Payload, []byte("outside.example.com")) {
						return true
					}
				}
				return false
			}
			if shared, dedicated := has(scope.SharedPool()), has(ownScope(t, web)); shared != tt.shared || dedicated != tt.dedicated {
				t.Errorf("the shared proxies have the name: %t, the dedicated ones: %t; want %t and %t", shared, dedicated, tt.shared, tt.dedicated)
			}
		})
	}
}

// gatewayWithExternalName returns a Gateway whose parameters are missing, and a route to an ExternalName Service.
func gatewayWithExternalName() []object.Change {
	service := &corev1.Service{Spec: corev1.ServiceSpec{Type: corev1.ServiceTypeExternalName, ExternalName: "outside.example.com"}}
	service.Namespace, service.Name = "shop", "shop"
	return []object.Change{gatewayOf(web, "coxswain", "missing", 1), routeTo(web), change(service, object.Service)}
}
