// Package tcproute implements the TCPRoute kind, which forwards all connections of a listener.
package tcproute

import (
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"
	"sigs.k8s.io/gateway-api/pkg/features"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/route"
)

// Kind returns the TCPRoute implementation.
func Kind() route.Kind {
	return route.Kind{
		Descriptor: object.Descriptor{
			Kind:          "TCPRoute",
			Resource:      object.GatewayResource("tcproutes"),
			OlderVersions: []string{"v1alpha2"}, // before Gateway API v1.6
			New:           func() object.Object { return &gatewayv1.TCPRoute{} },
			RouteStatus:   func(o object.Object) *gatewayv1.RouteStatus { return &o.(*gatewayv1.TCPRoute).Status.RouteStatus },
		},
		Protocols: []gatewayv1.ProtocolType{gatewayv1.TCPProtocolType},
		Features:  []features.FeatureName{features.SupportTCPRoute},
		Spec: func(o object.Object) route.Spec {
			return route.Spec{Parents: o.(*gatewayv1.TCPRoute).Spec.ParentRefs}
		},
	}.Forwarding(func(o object.Object) (rules [][]gatewayv1.BackendRef) {
		for _, r := range o.(*gatewayv1.TCPRoute).Spec.Rules {
			rules = append(rules, r.BackendRefs)
		}
		return rules
	})
}
