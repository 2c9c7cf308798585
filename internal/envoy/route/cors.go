package route

import (
	"slices"
	"strconv"
	"strings"

	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	routev3 "github.com/envoyproxy/go-control-plane/envoy/config/route/v3"
	corsv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/cors/v3"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/envoy/wire"
	"aether.io/aether/internal/model/routename"
)

const (
	wildcard = "*"

	requestOrigin  = "%REQ(ORIGIN)%"
	requestMethod  = "%REQ(ACCESS-CONTROL-REQUEST-METHOD)%"
	requestHeaders = "%REQ(ACCESS-CONTROL-REQUEST-HEADERS)%"
)

// preflights returns the routes that respond to CORS preflight requests, which never reach a backend.
// Disallowed origins get 403, and allowed origins get the CORS headers. A preflight always uses
// OPTIONS, so the route's method is matched against Access-Control-Request-Method. All other match
// conditions apply unchanged.
func (s share) preflights() []*routev3.Route {
	if s.CORS == nil {
		return nil
	}
	if s.CORS.GRPCWeb {
		s.Headers = preflightConditions(s.Headers)
	}
	announced := matchPresent("access-control-request-method")
	if s.Method != "" && s.Method != "OPTIONS" {
		announced = matchHeader("access-control-request-method", wire.String(s.Method, false))
	}
	is := []*routev3.HeaderMatcher{matchHeader(":method", wire.String("OPTIONS", false)), announced, matchPresent("origin")}
	var list []*routev3.Route
	if others, restricted := s.CORS.disallowedOrigins(); restricted {
		list = append(list, &routev3.Route{
			Name: s.Name + routename.PreflightRefused, Match: s.match(slices.Concat(is, others)...), Action: Respond(403),
		})
	}
	list = append(list, &routev3.Route{
		Name: s.Name + routename.Preflight, Match: s.match(is...), Action: Respond(200),
		ResponseHeadersToAdd: s.CORS.preflightHeaders(),
	})
	for _, m := range list {
		vary(m)
	}
	return list
}

// preflightHeaders returns the headers of a preflight response. Browsers do not treat "*" as a wildcard when
// credentials are used, so the requested values are echoed instead. Empty headers are omitted.
func (c CORS) preflightHeaders() []*corev3.HeaderValueOption {
	list := c.responseHeaders()
	addList := func(name string, allowed []string, asked string) {
		switch {
		case len(allowed) == 0:
		case !slices.Contains(allowed, wildcard):
			list = append(list, header(name, literal(strings.Join(allowed, ", ")), overwrite))
		case c.Credentials || c.GRPCWeb: // "*" never covers Authorization
			list = append(list, header(name, asked, overwrite))
		default:
			list = append(list, header(name, wildcard, overwrite))
		}
	}
	addList("access-control-allow-methods", c.Methods, requestMethod)
	addList("access-control-allow-headers", c.Headers, requestHeaders)
	if c.MaxAge > 0 {
		list = append(list, header("access-control-max-age", strconv.FormatUint(uint64(c.MaxAge), 10), overwrite))
	}
	return list
}

// responseHeaders returns the CORS headers for a proxy-generated response to an allowed origin.
func (c CORS) responseHeaders() []*corev3.HeaderValueOption {
	list := []*corev3.HeaderValueOption{header("access-control-allow-origin", requestOrigin, overwrite)}
	if c.Credentials {
		list = append(list, header("access-control-allow-credentials", "true", overwrite))
	}
	if exposed := c.exposed(); exposed != "" {
		list = append(list, header("access-control-expose-headers", literal(exposed), overwrite))
	}
	return list
}

// exposed returns the value of Access-Control-Expose-Headers. With credentials, browsers treat "*" as
// a literal name and there is no list to echo, so the result is empty.
func (c CORS) exposed() string {
	if c.Credentials && slices.Contains(c.Expose, wildcard) {
		return ""
	}
	return strings.Join(c.Expose, ", ")
}

// applyCORS configures CORS on a route that forwards to a backend. The backend's own CORS headers are
// removed, and Envoy's CORS filter adds new ones based on the request's origin.
func (s share) applyCORS(m *routev3.Route) error {
	if s.CORS == nil {
		return nil
	}
	policy := &corsv3.CorsPolicy{
		AllowCredentials:             wrapperspb.Bool(s.CORS.Credentials),
		ExposeHeaders:                s.CORS.exposed(),
		ForwardNotMatchingPreflights: wrapperspb.Bool(false),
	}
	for _, o := range s.CORS.Origins {
		policy.AllowOriginStringMatch = append(policy.AllowOriginStringMatch, originMatchers(o)...)
	}
	config, err := wire.Pack(policy)
	if err != nil {
		return err
	}
	wire.ConfigureFilter(m, hcm.CORSFilter, config)
	for _, name := range []string{"allow-credentials", "allow-headers", "allow-methods", "allow-origin", "expose-headers", "max-age"} {
		m.ResponseHeadersToRemove = append(m.ResponseHeadersToRemove, "access-control-"+name)
	}
	vary(m)
	return nil
}

// applyLocalCORS adds CORS headers to a redirect or direct response, which Envoy's CORS filter skips.
// Disallowed origins match a separate copy of the route without those headers.
func (s share) applyLocalCORS(m *routev3.Route) []*routev3.Route {
	if s.CORS == nil {
		return []*routev3.Route{m}
	}
	var list []*routev3.Route
	vary(m)
	if others, restricted := s.CORS.disallowedOrigins(); restricted {
		other := proto.CloneOf(m)
		other.Name += routename.OtherOrigin
		other.Match.Headers = append(other.Match.Headers, append(others, matchPresent("origin"))...)
		list = append(list, other)
	}
	m.ResponseHeadersToAdd = append(m.ResponseHeadersToAdd, s.CORS.responseHeaders()...)
	return append(list, m)
}

// vary appends "Vary: Origin" so that caches store responses per origin. It must be called after the
// route's own header changes, so that a Vary value set by the route does not replace it.
func vary(m *routev3.Route) {
	m.ResponseHeadersToAdd = append(m.ResponseHeadersToAdd, header("vary", "Origin", add))
}

// disallowedOrigins returns header matchers that together match any disallowed origin. The second result is false
// if all origins are allowed.
func (c CORS) disallowedOrigins() (list []*routev3.HeaderMatcher, restricted bool) {
	for _, o := range c.Origins {
		if o == wildcard {
			return nil, false
		}
		for _, m := range originMatchers(o) {
			not := matchHeader("origin", m)
			not.InvertMatch = true
			list = append(list, not)
		}
	}
	return list, true
}
