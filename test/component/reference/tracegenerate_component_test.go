//go:build component

package reference_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/test/component/reference"
)

// ruleHeader is a response header that names the rule that handled a request.
const ruleHeader = "X-Rule"

// generateForTrace extends a route set with the features that the reference does not model: filters,
// invalid rules, listeners without a certificate, GRPCRoutes, and unusual paths and headers.
func generateForTrace(seed uint64, at placement) ([]object.Object, []reference.Request) {
	objects, requests := generateProtected(seed, at)
	g := &generator{Rand: rand.New(rand.NewPCG(seed, 63)), placement: at}
	for _, o := range objects {
		switch o := o.(type) {
		case *gatewayv1.HTTPRoute:
			for i := range o.Spec.Rules {
				g.addFilters(&o.Spec.Rules[i])
				o.Spec.Rules[i].Filters = append(o.Spec.Rules[i].Filters, gatewayv1.HTTPRouteFilter{
					Type: gatewayv1.HTTPRouteFilterResponseHeaderModifier, ResponseHeaderModifier: markRule("HTTPRoute", o, i),
				})
			}
		case *gatewayv1.Gateway:
			for _, l := range o.Spec.Listeners {
				if l.TLS != nil && g.chance(10) {
					l.TLS.CertificateRefs[0].Name = "missing"
				}
			}
		case *gatewayv1.ReferenceGrant:
			for _, ns := range at.namespaces() {
				o.Spec.From = append(o.Spec.From, gatewayv1.ReferenceGrantFrom{Group: gatewayv1.GroupName, Kind: "GRPCRoute", Namespace: gatewayv1.Namespace(ns)})
			}
		}
	}
	for i := range pick(g, 0, 0, 1, 2) {
		objects = append(objects, g.grpcRoute(i))
	}
	for i := range requests {
		g.vary(&requests[i])
	}
	return objects, requests
}

func markRule(kind string, route object.Object, rule int) *gatewayv1.HTTPHeaderFilter {
	value := fmt.Sprintf("%s/%s/%s spec.rules[%d]", kind, route.GetNamespace(), route.GetName(), rule)
	return &gatewayv1.HTTPHeaderFilter{Set: []gatewayv1.HTTPHeader{{Name: ruleHeader, Value: value}}}
}

func (g *generator) addFilters(rule *gatewayv1.HTTPRouteRule) {
	if len(rule.Matches) > 0 && g.chance(15) {
		rule.Matches[0].Headers = []gatewayv1.HTTPHeaderMatch{pick(g,
			gatewayv1.HTTPHeaderMatch{Name: "x_one", Value: "1"},
			gatewayv1.HTTPHeaderMatch{Name: "User-Agent", Value: "1"},
			gatewayv1.HTTPHeaderMatch{Name: "X-Forwarded-For", Value: "127.0.0.1"},
			gatewayv1.HTTPHeaderMatch{Name: "X-Forwarded-Proto", Value: pick(g, "http", "https")},
			gatewayv1.HTTPHeaderMatch{Name: "X-Invalid", Value: "(", Type: new(gatewayv1.HeaderMatchRegularExpression)},
		)}
	}
	switch n := g.IntN(20); {
	case n < 4:
		rule.BackendRefs, rule.Filters = nil, append(rule.Filters, g.redirect(rule))
	case n < 8:
		rule.Filters = append(rule.Filters, g.rewrite(rule))
	case n == 8 && len(rule.BackendRefs) > 0:
		rule.BackendRefs[0].Filters = append(rule.BackendRefs[0].Filters, pick(g, g.redirect(rule), g.rewrite(rule)))
	case n >= 18 && len(rule.BackendRefs) > 0:
		rule.BackendRefs[0].Name = "empty"
	case n == 9:
		rule.Filters = append(rule.Filters, gatewayv1.HTTPRouteFilter{
			Type: gatewayv1.HTTPRouteFilterExtensionRef, ExtensionRef: &gatewayv1.LocalObjectReference{Group: "example.com", Kind: "Login", Name: "sso"},
		})
	}
	if len(rule.BackendRefs) > 0 && g.chance(30) {
		rule.SessionPersistence = &gatewayv1.SessionPersistence{}
	}
	if g.chance(25) {
		rule.Filters = append(rule.Filters, gatewayv1.HTTPRouteFilter{Type: gatewayv1.HTTPRouteFilterCORS, CORS: &gatewayv1.HTTPCORSFilter{
			AllowOrigins: []gatewayv1.CORSOrigin{pick[gatewayv1.CORSOrigin](g, "*", "https://app.test", "https://*.test")},
		}})
	}
}

func (g *generator) redirect(rule *gatewayv1.HTTPRouteRule) gatewayv1.HTTPRouteFilter {
	return gatewayv1.HTTPRouteFilter{Type: gatewayv1.HTTPRouteFilterRequestRedirect, RequestRedirect: &gatewayv1.HTTPRequestRedirectFilter{
		Scheme: maybe(g, 50, pick(g, "http", "https")), Hostname: maybe(g, 30, gatewayv1.PreciseHostname("moved.test")),
		Port: maybe(g, 30, pick[gatewayv1.PortNumber](g, 80, 443, 8443)), StatusCode: maybe(g, 50, pick(g, 301, 303, 307, 308)), Path: g.pathChange(rule),
	}}
}

func (g *generator) rewrite(rule *gatewayv1.HTTPRouteRule) gatewayv1.HTTPRouteFilter {
	return gatewayv1.HTTPRouteFilter{Type: gatewayv1.HTTPRouteFilterURLRewrite, URLRewrite: &gatewayv1.HTTPURLRewriteFilter{
		Hostname: maybe(g, 40, gatewayv1.PreciseHostname("inner.test")), Path: g.pathChange(rule),
	}}
}

// pathChange may reduce the rule to one prefix match, which the CRD requires for replacing a prefix.
func (g *generator) pathChange(rule *gatewayv1.HTTPRouteRule) *gatewayv1.HTTPPathModifier {
	switch to := pick(g, "/", "/new", "/new/", "/$1"); g.IntN(4) {
	case 0:
		return nil
	case 1:
		return &gatewayv1.HTTPPathModifier{Type: gatewayv1.FullPathHTTPPathModifier, ReplaceFullPath: &to}
	default:
		rule.Matches = []gatewayv1.HTTPRouteMatch{{Path: &gatewayv1.HTTPPathMatch{Value: new(pick(g, "/", "/a", "/a/", "/a/b", "/a%c3%A9"))}}}
		return &gatewayv1.HTTPPathModifier{Type: gatewayv1.PrefixMatchHTTPPathModifier, ReplacePrefixMatch: &to}
	}
}

// grpcRoute generates a route whose services and methods occur in the paths of the generated requests.
func (g *generator) grpcRoute(i int) *gatewayv1.GRPCRoute {
	o := &gatewayv1.GRPCRoute{TypeMeta: kind(gatewayAPI, "GRPCRoute"), ObjectMeta: meta(g.namespace(), fmt.Sprint("r", i))}
	o.Spec.ParentRefs = []gatewayv1.ParentReference{g.parent(0)}
	if g.chance(80) {
		o.Spec.Hostnames = []gatewayv1.Hostname{pick[gatewayv1.Hostname](g, "a.test", "*.a.test", "c.test", "z.test")}
	}
	for n := range 1 + g.IntN(3) {
		rule := gatewayv1.GRPCRouteRule{Filters: []gatewayv1.GRPCRouteFilter{{
			Type: gatewayv1.GRPCRouteFilterResponseHeaderModifier, ResponseHeaderModifier: markRule("GRPCRoute", o, n),
		}}}
		if g.chance(80) {
			rule.Matches = []gatewayv1.GRPCRouteMatch{{Method: pick(g,
				&gatewayv1.GRPCMethodMatch{Service: new("a")},
				&gatewayv1.GRPCMethodMatch{Method: new("b")},
				&gatewayv1.GRPCMethodMatch{Service: new("a"), Method: new("b")},
				&gatewayv1.GRPCMethodMatch{Service: new("a.*"), Type: new(gatewayv1.GRPCMethodMatchRegularExpression)},
			)}}
		}
		for _, b := range g.rule().BackendRefs {
			rule.BackendRefs = append(rule.BackendRefs, gatewayv1.GRPCBackendRef{BackendRef: b.BackendRef})
		}
		o.Spec.Rules = append(o.Spec.Rules, rule)
	}
	return o
}

// vary converts a request to the origin form, which is the only one that a URL can express, and adds to it.
func (g *generator) vary(q *reference.Request) {
	if rest, absolute := strings.CutPrefix(q.Target, "http://"); absolute {
		host, path, _ := strings.Cut(rest, "/")
		q.Host, q.Target = host, "/"+path
	}
	add := func(name, value string) {
		q.Headers = append(slices.Clip(q.Headers), reference.Header{Name: name, Value: value})
	}
	switch g.IntN(12) {
	case 0, 7:
		q.Method = "OPTIONS"
		add("Origin", pick(g, "https://app.test", "https://APP.test:443", "https://other.example"))
		add("Access-Control-Request-Method", pick(g, "GET", "POST"))
	case 1:
		add("Origin", pick(g, "https://app.test", "https://other.example"))
	case 2:
		q.Method = "POST"
		add("Content-Type", pick(g, "application/grpc", "application/grpc+proto", "application/grpc-web"))
	case 3:
		add(pick(g, "x_one", "X-Forwarded-For", "X-Forwarded-Proto"), pick(g, "1", "https"))
	case 4:
		add("User-Agent", "1")
		if g.chance(50) {
			add("User-Agent", "2")
		}
	case 5, 6:
		q.Target = "/a"
		for range 1 + g.IntN(6) {
			q.Target += pick(g, "/", "/", `\`, ".", "..", "%2e", ";x", "b", "%62", "%2f", "%5C", "%c3", "%7e", "%25", "\"<>^`{|}", "[]", "!$&'()*+,=:@")
		}
	}
}
