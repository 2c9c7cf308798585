package code

import (
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/model/object"
)

// Route codes that the analyzer refers to by name.
const (
	Unattached   ID = "AET2006"
	Isolated     ID = "AET2007"
	Shadowed     ID = "AET2009"
	NoPermission ID = "AET2102"
	NoWeight     ID = "AET2108"
	NoBackends   ID = "AET2109"
)

func routes() []Code {
	const accepted, resolved, partially = "Accepted", "ResolvedRefs", "PartiallyInvalid"
	route := object.HTTPRoute
	return []Code{
		{
			ID: "AET2001", Severity: Error, Title: "a route names a listener that its parent does not have",
			Meaning: "No listener of the Gateway or ListenerSet matches the sectionName and port in the parentRef. The route is not served on that parent.",
			Fix:     "Correct sectionName or port, or omit both to attach to every listener.",
			From:    []Condition{{route, accepted, string(gatewayv1.RouteReasonNoMatchingParent)}},
		},
		{
			ID: "AET2002", Severity: Error, Title: "no listener allows the route",
			Meaning: "No listener's allowedRoutes permits this route's kind and namespace. By default, only routes in the Gateway's namespace can attach.",
			Fix:     "Allow the namespace in a listener's allowedRoutes.namespaces (from: All, or a Selector that matches its labels), or move the route. If allowedRoutes.kinds is set, it must include the route's kind.",
			From:    []Condition{{route, accepted, string(gatewayv1.RouteReasonNotAllowedByListeners)}},
		},
		{
			ID: "AET2003", Severity: Error, Title: "no route hostname matches a listener",
			Meaning: "A route is served only for the hostnames it has in common with a listener, and this route has none.",
			Fix:     "Correct the hostnames of the route or of the listener.",
			From:    []Condition{{route, accepted, string(gatewayv1.RouteReasonNoMatchingListenerHostname)}},
		},
		{
			ID: "AET2004", Severity: Error, Title: "a route rule has an unsupported value",
			Meaning: "An unsupported rule returns 500 (UNAVAILABLE for a GRPCRoute), so that its requests do not fall through to another rule. An unsupported match selects no requests, so they go to the next matching rule or get 404. If no rule can be served, the route is not accepted.",
			Fix:     "Correct or remove the value named in the message.",
			From: []Condition{
				{route, accepted, string(gatewayv1.RouteReasonUnsupportedValue)},
				{route, partially, string(gatewayv1.RouteReasonUnsupportedValue)},
				{route, partially, ""},
			},
		},
		{
			ID: "AET2005", Severity: Error, Title: "filters of a rule cannot be combined",
			Meaning: "A redirect does not forward the request, so it cannot be combined with a rewrite, a mirror or backendRefs. The rule returns 500.",
			Fix:     "Remove one of the conflicting settings, or split the rule in two.",
			From: []Condition{
				{route, accepted, string(gatewayv1.RouteReasonIncompatibleFilters)}, {route, partially, string(gatewayv1.RouteReasonIncompatibleFilters)},
			},
		},
		{
			ID: Unattached, Severity: Warning, Title: "a route is not attached to any Aether Gateway",
			Meaning: "No parentRef resolves to a Gateway that Aether manages, or to a ListenerSet of such a Gateway. A Service is a parent only if the mesh is enabled. Aether does not serve the route or write its status. With --complete or -A, a missing parent is an error.",
			Fix:     "Correct the name, namespace and kind in the parentRef. The namespace defaults to the route's namespace. For a Service, set group to \"\" and enable the Helm value mesh.enabled.",
		},
		{
			ID: Isolated, Severity: Info, Title: "hosts of a route are served by a more specific listener",
			Meaning: "Each request goes to the listener with the most specific matching hostname on its port. Only routes attached to that listener can match it (listener isolation).",
			Fix:     "If the route should handle those requests, also attach it to the more specific listener.",
		},
		{
			ID: "AET2008", Severity: Error, Title: "a route exceeds its namespace's memory quota on shared proxies",
			Meaning: "Each namespace has a memory quota on shared proxies, so that it cannot starve other namespaces. Routes attached to Services have a second quota of the same size. This route and the older routes in its namespace together exceed the quota, so this route is ignored. The analysis assumes the default quota.",
			Fix:     "Use fewer hostnames, matches, regular expressions, backends or backend CA certificates, or delete unused routes. Alternatively, attach the route to a Gateway with dedicated proxies (mode: Dedicated), or raise the Helm value sharedProxy.memoryPerNamespace.",
			From:    []Condition{{route, accepted, "TooMuchForSharedProxies"}},
		},
		{
			ID: Shadowed, Severity: Warning, Title: "a match is shadowed by an identical match",
			Meaning: "When matches for the same host are identical, the oldest route wins, then the first route by namespace and name, then the first match within the route. The other matches receive no requests for that host. Their routes still appear accepted and programmed, because the Gateway API has no condition for this.",
			Fix:     "Remove one match, or make them differ by path, method, header, query parameter or hostname. To split traffic, use one rule with weighted backends.",
		},
		{
			ID: "AET2010", Severity: Error, Title: "an HTTPRoute and a GRPCRoute share a hostname on a listener",
			Meaning: "Releases up to 0.3 reject the newer of the two routes. Later releases serve both, and do not report this code.",
			Fix:     "Upgrade Aether, or use separate hostnames or listeners.",
			From:    []Condition{{route, accepted, "HostnameConflict"}},
		},
		{
			ID: BackendNotFound, Severity: Error, Title: "a backend does not exist",
			Meaning: "The Service does not exist, it has no such TCP port, or the backendRef has no port. The backend's share of requests gets 500 (UNAVAILABLE for a GRPCRoute).",
			Fix:     "Correct the name, namespace or port in the backendRef.",
			From:    []Condition{{route, resolved, string(gatewayv1.RouteReasonBackendNotFound)}},
		},
		{
			ID: NoPermission, Severity: Error, Title: "a route refers to another namespace without a ReferenceGrant",
			Meaning: "A route can use a Service in another namespace only if a ReferenceGrant in that namespace allows it. The backend's share of requests gets 500 (UNAVAILABLE for a GRPCRoute).",
			Fix:     "In the Service's namespace, add a ReferenceGrant from the route's kind (HTTPRoute or GRPCRoute) and namespace to kind Service.",
			From:    []Condition{{route, resolved, string(gatewayv1.RouteReasonRefNotPermitted)}},
		},
		{
			ID: "AET2103", Severity: Error, Title: "a backend or filter has an unsupported kind",
			Meaning: "A backend must be a Service. The type ExternalName needs backends.allowExternalNames in the GatewayParameters, and works only in the backendRefs of HTTPRoutes and GRPCRoutes on Gateways. ExtensionRef filters are not supported. Affected requests get 500 (UNAVAILABLE for a GRPCRoute).",
			Fix:     "Reference a Service, and remove any ExtensionRef filter. For an ExternalName Service, set backends.allowExternalNames in the GatewayParameters, or list its addresses in an EndpointSlice instead.",
			From:    []Condition{{route, resolved, string(gatewayv1.RouteReasonInvalidKind)}},
		},
		{
			ID: "AET2104", Severity: Error, Title: "a backend uses an unsupported protocol",
			Meaning: "The Service port's appProtocol is unknown, or it requires TLS and the Service has no BackendTLSPolicy. The backend's share of requests gets 500 (UNAVAILABLE for a GRPCRoute).",
			Fix:     "Set appProtocol to kubernetes.io/h2c, kubernetes.io/ws or http, or omit it. For https and kubernetes.io/wss, add a BackendTLSPolicy.",
			From:    []Condition{{route, resolved, string(gatewayv1.RouteReasonUnsupportedProtocol)}},
		},
		{
			ID: "AET2105", Severity: Error, Title: "a backend has an invalid BackendTLSPolicy",
			Meaning: "Aether never falls back to plaintext, so requests to the backend get 500 (UNAVAILABLE for a GRPCRoute).",
			Fix:     "Fix the policy. Its error is reported as a separate finding.",
			From:    []Condition{{route, resolved, "InvalidBackendTLSPolicy"}},
		},
		{
			ID: NoEndpoints, Severity: Warning, Title: "a backend has no endpoint",
			Meaning: "The Service port has no ready endpoints. Requests to it get 503 (UNAVAILABLE for a GRPCRoute). If a policy calls the Service, the requests that need it fail, or skip a check that has failOpen.",
			Fix:     "Check that the pods are ready, match the Service's selector and declare a named targetPort. A Service without a selector needs an EndpointSlice.",
			From:    []Condition{{route, "config.aether.io/Endpoints", ""}},
		},
		{
			ID: "AET2110", Severity: Warning, Title: "some endpoints of a backend are dropped",
			Meaning: "Proxies dial only unicast IP addresses. On Kubernetes, they ignore EndpointSlices of type FQDN, and loopback, link-local and cloud metadata addresses. The other endpoints get the traffic.",
			Fix:     "Remove the address from the EndpointSlice. For a hostname, use a Service of type ExternalName.",
			From:    []Condition{{route, "config.aether.io/Endpoints", "EndpointsDropped"}},
		},
		{
			ID: NoWeight, Severity: Warning, Title: "all backends of a rule have weight 0",
			Meaning: "Requests that match the rule get 500 (UNAVAILABLE for a GRPCRoute).",
			Fix:     "Give at least one backend a weight above 0, or remove the rule.",
			From:    []Condition{{route, "config.aether.io/Endpoints", "NoWeight"}},
		},
		{
			ID: NoBackends, Severity: Info, Title: "a rule has no backends and no filter that responds",
			Meaning: "Requests that match the rule get 500 (UNAVAILABLE for a GRPCRoute). A common cause is an extra dash before backendRefs, which starts a second rule.",
			Fix:     "Add backendRefs or a RequestRedirect filter to the rule. If the rule is meant to block requests, no action is needed.",
		},
	}
}
