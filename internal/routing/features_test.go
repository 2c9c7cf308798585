package routing

import (
	"slices"
	"testing"

	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
)

func TestOnlyADedicatedClassClaimsGatewayInfrastructure(t *testing.T) {
	r, class := newWithServices(t), classOf("own")
	class.Object.(*gatewayv1.GatewayClass).Spec.ParametersRef = &gatewayv1.ParametersReference{
		Group: configv1.GroupName, Kind: configv1.KindGatewayParameters, Namespace: new(gatewayv1.Namespace("shop")), Name: "own",
	}
	r.apply(class)
	for mode, want := range map[configv1.GatewayMode]bool{configv1.GatewayModeShared: false, configv1.GatewayModeDedicated: true} {
		r.apply(parametersOf("shop", "own", configv1.GatewayParametersSpec{Mode: &mode}))
		listed := r.statuses[class.Key].Value.(*gatewayv1.GatewayClassStatus).SupportedFeatures
		if slices.Contains(listed, gatewayv1.SupportedFeature{Name: "GatewayInfrastructure"}) != want {
			t.Errorf("mode %s: the class lists %v", mode, listed)
		}
	}
}
