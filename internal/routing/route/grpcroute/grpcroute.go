// Package grpcroute implements the GRPCRoute kind. A gRPC call is an HTTP/2 request for the path
// /<service>/<method>, so the rules compile to ordinary HTTP routes.
package grpcroute

import (
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"
	"sigs.k8s.io/gateway-api/pkg/features"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/backend"
	"aether.io/aether/internal/routing/httprule"
	"aether.io/aether/internal/routing/route"
)

// Kind returns the GRPCRoute implementation.
func Kind() route.Kind {
	return route.Kind{
		Descriptor: object.Descriptor{
			Kind:        object.GRPCRoute,
			Resource:    object.GatewayResource("grpcroutes"),
			New:         func() object.Object { return &gatewayv1.GRPCRoute{} },
			RouteStatus: func(o object.Object) *gatewayv1.RouteStatus { return &o.(*gatewayv1.GRPCRoute).Status.RouteStatus },
		},
		Protocols:         []gatewayv1.ProtocolType{gatewayv1.HTTPProtocolType, gatewayv1.HTTPSProtocolType},
		ServicePrecedence: 2, // above HTTPRoute (GEP-1294)
		Features:          []features.FeatureName{features.SupportGRPCRoute, features.SupportGRPCRouteNamedRouteRule},
		Spec: func(o object.Object) route.Spec {
			spec := &o.(*gatewayv1.GRPCRoute).Spec
			return route.Spec{Parents: spec.ParentRefs, Hostnames: spec.Hostnames}
		},
		Backends: func(o object.Object) []backend.Ref { return convert(o).Backends() },
		Compile: func(o object.Object, resolve httprule.Resolver) httprule.Set {
			return httprule.Compile(convert(o), resolve)
		},
		Ranks: rankNames(),
	}
}

func convert(o object.Object) httprule.Route {
	spec := &o.(*gatewayv1.GRPCRoute).Spec
	out := httprule.Route{Object: o, Protocol: httprule.GRPC, Hostnames: spec.Hostnames}
	for _, in := range spec.Rules {
		rule := httprule.Rule{Name: in.Name, Matchers: matchers(in.Matches), Filters: filters(in.Filters), Session: in.SessionPersistence}
		for _, b := range in.BackendRefs {
			rule.BackendRefs = append(rule.BackendRefs, gatewayv1.HTTPBackendRef{BackendRef: b.BackendRef, Filters: filters(b.Filters)})
		}
		out.Rules = append(out.Rules, rule)
	}
	return out
}

// filters converts each gRPC filter to the HTTP filter of the same name.
func filters(in []gatewayv1.GRPCRouteFilter) []gatewayv1.HTTPRouteFilter {
	var out []gatewayv1.HTTPRouteFilter
	for _, f := range in {
		out = append(out, gatewayv1.HTTPRouteFilter{
			Type:                   gatewayv1.HTTPRouteFilterType(f.Type),
			RequestHeaderModifier:  f.RequestHeaderModifier,
			ResponseHeaderModifier: f.ResponseHeaderModifier,
			RequestMirror:          f.RequestMirror,
			ExtensionRef:           f.ExtensionRef,
		})
	}
	return out
}
