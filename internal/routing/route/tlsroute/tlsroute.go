// Package tlsroute implements the TLSRoute kind, which forwards TLS connections by their server name.
package tlsroute

import (
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"
	"sigs.k8s.io/gateway-api/pkg/features"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/route"
)

// Kind returns the TLSRoute implementation.
func Kind() route.Kind {
	return route.Kind{
		Descriptor: object.Descriptor{
			Kind:          "TLSRoute",
			Resource:      object.GatewayResource("tlsroutes"),
			OlderVersions: []string{"v1alpha3", "v1alpha2"}, // before Gateway API v1.5
			New:           func() object.Object { return &gatewayv1.TLSRoute{} },
			RouteStatus:   func(o object.Object) *gatewayv1.RouteStatus { return &o.(*gatewayv1.TLSRoute).Status.RouteStatus },
		},
		Protocols: []gatewayv1.ProtocolType{gatewayv1.TLSProtocolType},
		Features:  []features.FeatureName{features.SupportTLSRoute, features.SupportTLSRouteModeMixed, features.SupportTLSRouteModeTerminate},
		Spec: func(o object.Object) route.Spec {
			spec := &o.(*gatewayv1.TLSRoute).Spec
			return route.Spec{Parents: spec.ParentRefs, Hostnames: spec.Hostnames}
		},
	}.Forwarding(func(o object.Object) (rules [][]gatewayv1.BackendRef) {
		for _, r := range o.(*gatewayv1.TLSRoute).Spec.Rules {
			rules = append(rules, r.BackendRefs)
		}
		return rules
	})
}
