package hcm

import (
	"regexp"

	accesslogv3 "github.com/envoyproxy/go-control-plane/envoy/config/accesslog/v3"
	hcmv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/network/http_connection_manager/v3"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"aether.io/aether/internal/envoy/wire"
	"aether.io/aether/internal/model/routename"
)

// HealthPath is the path at which ingress-nginx answers the health checks of load balancers.
const HealthPath = "/healthz"

const (
	healthTarget = HealthPath + `(?:[/?].*)?`
	// healthHost matches only the names of the proxy itself. An unknown hostname cannot be told from that of an HTTPRoute
	// without a rule for the path, which must keep its 404.
	healthHost = `(?:[0-9.]+|\[.*\]|localhost)(?::[0-9]+)?`

	// unrouted is a CEL expression for the requests that no rule matches.
	unrouted = `(!has(xds.route_name) || xds.route_name.endsWith('|404'))`

	// forwardedByDialect is a CEL expression that tells the dialects apart by a header that the rules of IngressNginx set.
	// Route metadata would cost 1.3 kB for each route. A client that sends the header changes only its own error status.
	forwardedByDialect = `xds.route_name.startsWith('` + routename.IngressPrefix + `') && 'x-scheme' in request.headers`
)

// nginxReplies gives Envoy's own responses the statuses of ingress-nginx. Error pages see the result.
func (s Settings) nginxReplies(p *wire.Packer) []*hcmv3.ResponseMapper {
	if !s.IngressNginx {
		return nil
	}
	failed := func(detail string) *accesslogv3.AccessLogFilter {
		return all(responseFlag("UF", "UC", "UR"), satisfies(p, forwardedByDialect+" && response.code_details.contains('"+detail+"')"))
	}
	healthCheck := all(headerMatches(":path", healthTarget), headerMatches(":authority", healthHost), satisfies(p, "response.code == 404 && "+unrouted))
	return []*hcmv3.ResponseMapper{
		{Filter: failed("connection_timeout"), StatusCode: wrapperspb.UInt32(504)},
		{Filter: failed("upstream_reset_before_response_started"), StatusCode: wrapperspb.UInt32(502)},
		{Filter: healthCheck, StatusCode: wrapperspb.UInt32(200)},
	}
}

// AnswersHealthCheck reports whether a request gets 200 instead of 404 if no rule matches it.
func (s Settings) AnswersHealthCheck(host, path string) bool {
	return s.IngressNginx && regexp.MustCompile("^"+healthHost+" "+healthTarget+"$").MatchString(host+" "+path)
}

// nginxLogFilter omits the routes with [routename.Unlogged], and the health checks that nginxReplies has answered.
// An expression that fails omits its request too, so only requests for HealthPath reach the one that needs a response.
func nginxLogFilter(p *wire.Packer) *accesslogv3.AccessLogFilter {
	otherPath := headerMatches(":path", healthTarget)
	otherPath.GetHeaderFilter().GetHeader().InvertMatch = true
	otherPath.GetHeaderFilter().GetHeader().TreatMissingHeaderAsEmpty = true
	return all(
		satisfies(p, "!has(xds.route_name) || !xds.route_name.contains('"+routename.Unlogged+"')"),
		anyOf(otherPath, satisfies(p, "!"+unrouted+" || response.code != 200")),
	)
}
