package envoygateway

import (
	"math"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	trafficv1 "aether.io/aether/api/config/v1/traffic"
	"aether.io/aether/internal/model/slice"
)

type cors struct {
	AllowOrigins     []gatewayv1.CORSOrigin             `json:"allowOrigins"`
	AllowMethods     []gatewayv1.HTTPMethodWithWildcard `json:"allowMethods"`
	AllowHeaders     []gatewayv1.HTTPHeaderName         `json:"allowHeaders"`
	ExposeHeaders    []gatewayv1.HTTPHeaderName         `json:"exposeHeaders"`
	MaxAge           *metav1.Duration                   `json:"maxAge"`
	AllowCredentials bool                               `json:"allowCredentials"`
}

// corsPolicy returns the SecurityPolicy of a rule, if it has CORS settings.
func (c *converter) corsPolicy(rule target, l *listener) effective {
	e := c.security.inForce(rule, l)
	if specOf[securitySpec](e).CORS == nil {
		return effective{}
	}
	return e
}

// convertCORS adds a CORS filter. In Envoy Gateway, a rule's own filter takes precedence, and redirects and direct
// responses have no CORS.
func (b *ruleBuilder) convertCORS() {
	e := b.c.corsPolicy(target{b.v.Key, b.section()}, b.v.listeners[0])
	if !e.exists() || len(b.http.BackendRefs) == 0 || slices.ContainsFunc(b.http.Filters, func(f gatewayv1.HTTPRouteFilter) bool { return f.CORS != nil }) {
		return
	}
	in := specOf[securitySpec](e).CORS
	e.Differs("spec.cors", "becomes a filter of each current rule; a preflight from another origin gets 403, and the backend's CORS headers are dropped")
	e.Differs("spec.cors", "responses have Vary: Origin, error pages have CORS headers too, and a preflight gets * for a wildcard and a default maxAge of 5 s")
	if slices.ContainsFunc(b.http.Matches, func(m gatewayv1.HTTPRouteMatch) bool { return m.Method != nil }) {
		e.Differs("spec.cors", "a rule that matches a method also answers the preflights for that method, which Envoy Gateway routes as OPTIONS")
	}
	b.http.Filters = append(b.http.Filters, gatewayv1.HTTPRouteFilter{Type: gatewayv1.HTTPRouteFilterCORS, CORS: &gatewayv1.HTTPCORSFilter{
		AllowOrigins:     wildcardSet(in.AllowOrigins),
		AllowMethods:     wildcardSet(in.AllowMethods),
		AllowHeaders:     wildcardSet(in.AllowHeaders),
		ExposeHeaders:    slice.AppendNew(nil, in.ExposeHeaders...),
		AllowCredentials: unlessZero(in.AllowCredentials),
		MaxAge:           ptr.Deref(e.seconds("spec.cors.maxAge", in.MaxAge, bounds{1, math.MaxInt32}), 0),
	}})
	b.sources = append(b.sources, e.sources()...)
}

// wildcardSet returns a list as the Gateway API requires it, with no repeated value and nothing beside a wildcard.
func wildcardSet[T ~string](values []T) []T {
	if slices.Contains(values, "*") {
		return []T{"*"}
	}
	return slice.AppendNew(nil, values...)
}

// grpcWeb returns the settings for gRPC-Web, which Envoy Gateway serves on every GRPCRoute.
func (c *converter) grpcWeb(v *variant) *trafficv1.GRPCWeb {
	out := &trafficv1.GRPCWeb{}
	for _, t := range v.old.targets() {
		e := c.corsPolicy(t, v.listeners[0])
		if e.exists() {
			e.Differs("spec.cors", "all rules of a GRPCRoute get the origins of the route's policy, and allow all request metadata")
		}
		if in := specOf[securitySpec](e).CORS; in != nil && t.section == "" {
			out.AllowOrigins = wildcardSet(in.AllowOrigins)
			out.AllowCredentials = in.AllowCredentials
			for _, name := range in.ExposeHeaders {
				out.ExposeHeaders = slice.AppendNew(out.ExposeHeaders, trafficv1.KeyName(name))
			}
		}
	}
	return out
}
