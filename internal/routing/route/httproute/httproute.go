// Package httproute implements the HTTPRoute kind.
package httproute

import (
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"
	"sigs.k8s.io/gateway-api/pkg/features"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/backend"
	"aether.io/aether/internal/routing/httprule"
	"aether.io/aether/internal/routing/route"
)

// Kind returns the HTTPRoute implementation.
func Kind() route.Kind {
	return route.Kind{
		Descriptor: object.Descriptor{
			Kind:        object.HTTPRoute,
			Resource:    object.GatewayResource("httproutes"),
			New:         func() object.Object { return &gatewayv1.HTTPRoute{} },
			RouteStatus: func(o object.Object) *gatewayv1.RouteStatus { return &o.(*gatewayv1.HTTPRoute).Status.RouteStatus },
		},
		Protocols:         []gatewayv1.ProtocolType{gatewayv1.HTTPProtocolType, gatewayv1.HTTPSProtocolType},
		ServicePrecedence: 1,
		Features: []features.FeatureName{
			features.SupportHTTPRoute,
			features.SupportHTTPRoute303RedirectStatusCode,
			features.SupportHTTPRoute307RedirectStatusCode,
			features.SupportHTTPRoute308RedirectStatusCode,
			features.SupportHTTPRouteBackendProtocolH2C,
			features.SupportHTTPRouteBackendProtocolWebSocket,
			features.SupportHTTPRouteBackendRequestHeaderModification,
			features.SupportHTTPRouteBackendTimeout,
			features.SupportHTTPRouteCORS,
			features.SupportHTTPRouteDestinationPortMatching,
			features.SupportHTTPRouteHostRewrite,
			features.SupportHTTPRouteMethodMatching,
			features.SupportHTTPRouteNamedRouteRule,
			features.SupportHTTPRouteParentRefPort,
			features.SupportHTTPRoutePathRedirect,
			features.SupportHTTPRoutePathRewrite,
			features.SupportHTTPRoutePortRedirect,
			features.SupportHTTPRouteQueryParamMatching,
			features.SupportHTTPRouteRequestMirror,
			features.SupportHTTPRouteRequestMultipleMirrors,
			features.SupportHTTPRouteRequestPercentageMirror,
			features.SupportHTTPRouteRequestTimeout,
			features.SupportHTTPRouteResponseHeaderModification,
			features.SupportHTTPRouteRetry,
			features.SupportHTTPRouteRetryBackendTimeout,
			features.SupportHTTPRouteRetryConnectionError,
			features.SupportHTTPRouteSchemeRedirect,
		},
		Spec: func(o object.Object) route.Spec {
			spec := &o.(*gatewayv1.HTTPRoute).Spec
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
	spec := &o.(*gatewayv1.HTTPRoute).Spec
	out := httprule.Route{Object: o, Protocol: httprule.HTTP, Hostnames: spec.Hostnames}
	for _, in := range spec.Rules {
		out.Rules = append(out.Rules, httprule.Rule{
			Name: in.Name, Matchers: matchers(in.Matches), Filters: in.Filters, BackendRefs: in.BackendRefs,
			Timeouts: in.Timeouts, Retry: in.Retry, Session: in.SessionPersistence,
		})
	}
	return out
}
