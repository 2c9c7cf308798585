package envoygateway

import (
	"strings"
	"testing"
)

func TestRecomputeRoute(t *testing.T) {
	const (
		http     = `http: {` + toApp + `, headersToBackend: [X-Tier]}`
		byTier   = `{matches: [{headers: [{name: x-tier, value: gold}]}], ` + toApp + `}`
		byOther  = `{matches: [{headers: [{name: x-other, value: a}]}], ` + toApp + `}`
		filtered = `{matches: [{path: {value: /a}}], filters: [{type: ExtensionRef, extensionRef: {group: ` + group + `, kind: HTTPRouteFilter, name: f}}]}`
	)
	second := func(kind, gateway, rule string) string {
		return manifest(kind, "shop/second", "parentRefs: [{name: "+gateway+", namespace: infra}], rules: ["+rule+"]")
	}
	otherGateway := manifest("Gateway", "infra/other", "gatewayClassName: eg, listeners: ["+httpListener+"]")
	filter := func(spec string) string {
		return second("HTTPRoute", "web", filtered) + manifest("HTTPRouteFilter", "shop/f", spec)
	}
	for name, c := range map[string]struct {
		input, service string
		denies         bool
	}{
		"no rule matches headers":       {input: shop, service: http},
		"a rule matches the query":      {input: shop + second("HTTPRoute", "web", "{matches: [{queryParams: [{name: a, value: b}]}], "+toApp+"}"), service: http},
		"a rule of another Gateway":     {input: shop + otherGateway + second("HTTPRoute", "other", byTier), service: http},
		"a filter without matches":      {input: shop + filter("directResponse: {statusCode: 404}"), service: http},
		"a rule of the target":          {input: web + appWith(byTier+", {"+toApp+"}"), service: http, denies: true},
		"a rule of another route":       {input: shop + second("HTTPRoute", "web", byTier), service: http, denies: true},
		"a rule of a GRPCRoute":         {input: shop + second("GRPCRoute", "web", byTier), service: http, denies: true},
		"a header that can be removed":  {input: shop + second("HTTPRoute", "web", byOther), service: http, denies: true},
		"a filter that matches cookies": {input: shop + filter("matches: [{cookies: [{name: a, value: b}]}]"), service: http, denies: true},
		"a missing filter":              {input: shop + second("HTTPRoute", "web", filtered), service: http, denies: true},
		"a missing Gateway":             {input: appWith("{" + toApp + "}"), service: http, denies: true},
		"the service sets Host":         {input: shop, service: strings.Replace(http, "X-Tier", "Host", 1), denies: true},
		"the service sets the path":     {input: shop, service: strings.Replace(http, "X-Tier", `":path"`, 1), denies: true},
		"a gRPC service":                {input: shop, service: "grpc: {" + toApp + "}", denies: true},
	} {
		t.Run(name, func(t *testing.T) {
			got := convert(t, c.input+manifest("SecurityPolicy", "shop/s", onRoute+"extAuth: {recomputeRoute: true, "+c.service+"}"))
			denies := strings.Contains(got, denial)
			hasError := strings.Contains(got, "error: ")
			hasCheck := strings.Contains(got, "external:{")
			if denies != c.denies || hasError != c.denies || hasCheck == c.denies {
				t.Errorf("want denies=%t in:\n%s", c.denies, got)
			}
		})
	}
}

func TestRemovedHeaders(t *testing.T) {
	for name, c := range map[string]struct{ headers, removed string }{
		"no headers":         {},
		"only Authorization": {headers: "Authorization"},
		"other headers":      {headers: "X-User, Authorization, X-Tier", removed: "x-user, x-tier"},
	} {
		t.Run(name, func(t *testing.T) {
			got := convert(t, shop+manifest("SecurityPolicy", "shop/s", onRoute+"extAuth: {http: {"+toApp+", headersToBackend: ["+c.headers+"]}}"))
			_, rest, _ := strings.Cut(got, "a client's own ")
			removed, _, _ := strings.Cut(strings.TrimPrefix(rest, "values of "), " are removed")
			if removed != c.removed {
				t.Errorf("want the removal of %q in:\n%s", c.removed, got)
			}
		})
	}
}
