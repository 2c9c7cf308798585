package code

import "aether.io/aether/internal/model/object"

// RetryCodeUnused is reported by the analysis itself, without a status condition.
const RetryCodeUnused ID = "AET3320"

// effects returns the codes for parts of an accepted route that have no effect.
func effects() []Code {
	const effective = "config.aether.io/Effective"
	return []Code{
		{
			ID: "AET2120", Severity: Warning, Title: "a header match can never match",
			Meaning: "With the Gateway's current settings, the proxy removes the header or rejects the request before routing. This applies to names with an underscore, upgrades that are not allowed, forwarding headers and hop-by-hop headers. No request reaches the rule through this match.",
			Fix:     "Match on another header, or change the GatewayParameters field that the message names.",
			From:    []Condition{{object.HTTPRoute, effective, "UnreachableMatch"}},
		},
		{
			ID: "AET2121", Severity: Warning, Title: "a filter changes a header that the proxy manages",
			Meaning: "Headers such as Connection, Keep-Alive and Transfer-Encoding describe one connection, and the proxy sets them itself. Headers such as x-envoy-max-retries would control the proxy. The change is ignored, and the rest of the rule is served.",
			Fix:     "Remove the header from the filter. Event streams and WebSockets work without it.",
			From:    []Condition{{object.HTTPRoute, effective, "HeaderChangeIgnored"}},
		},
		{
			ID: "AET2122", Severity: Warning, Title: "a retry or session setting has no effect",
			Meaning: "The proxy cannot apply the setting as written, for example because it exceeds a limit or because the route's parent is a Service. The rest of the rule is served.",
			Fix:     "Change or remove the field that the message names.",
			From:    []Condition{{object.HTTPRoute, effective, "FieldIgnored"}},
		},
		{
			ID: RetryCodeUnused, Severity: Warning, Title: "a retry code has no effect on gRPC calls",
			Meaning: "The TrafficPolicy targets only GRPCRoutes. A gRPC server reports an error with HTTP status 200 and a gRPC status, and the proxy can retry only five of those statuses.",
			Fix:     "Use 429 for RESOURCE_EXHAUSTED, 499 for CANCELLED, 500 for INTERNAL, 503 for UNAVAILABLE or 504 for DEADLINE_EXCEEDED.",
		},
		{
			ID: "AET2130", Severity: Warning, Title: "a TLSRoute, TCPRoute or UDPRoute is shadowed by another",
			Meaning: "One route receives all traffic of a TCP or UDP listener, or of a hostname on a TLS listener. The route with the most specific hostname wins, then the oldest, then the first by namespace and name. The other routes stay accepted. Manifest files have no creation time, so the winner in a running installation can differ.",
			Fix:     "Attach the routes to separate listeners with sectionName, or give them separate hostnames. To split traffic, use one route with weighted backendRefs.",
			From:    []Condition{{object.HTTPRoute, effective, "Shadowed"}},
		},
	}
}
