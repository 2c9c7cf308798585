// Package udproute implements the UDPRoute kind, which forwards all datagrams of a listener.
package udproute

import (
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"
	"sigs.k8s.io/gateway-api/pkg/features"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/route"
)

// Kind returns the UDPRoute implementation.
func Kind() route.Kind {
	return route.Kind{
		Descriptor: object.Descriptor{
			Kind:          "UDPRoute",
			Resource:      object.GatewayResource("udproutes"),
			OlderVersions: []string{"v1alpha2"}, // before Gateway API v1.6
			New:           func() object.Object { return &gatewayv1.UDPRoute{} },
			RouteStatus:   func(o object.Object) *gatewayv1.RouteStatus { return &o.(*gatewayv1.UDPRoute).Status.RouteStatus },
		},
		Protocols: []gatewayv1.ProtocolType{gatewayv1.UDPProtocolType},
		Features:  []features.FeatureName{features.SupportUDPRoute},
		Spec: func(o object.Object) route.Spec {
			return route.Spec{Parents: o.(*gatewayv1.UDPRoute).Spec.ParentRefs}
		},
	}.Forwarding(func(o object.Object) (rules [][]gatewayv1.BackendRef) {
		for _, r := range o.(*gatewayv1.UDPRoute).Spec.Rules {
			rules = append(rules, r.BackendRefs)
		}
		return rules
	})
}
