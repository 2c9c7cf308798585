package compare

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"aether.io/aether/internal/cli/loader"
	"aether.io/aether/test/framework/must"
)

func ingressManifest(host, pathType, path, annotations string) string {
	return fmt.Sprintf(`---
{apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: web, annotations: {%s}}, spec: {ingressClassName: nginx,
  rules: [{host: %q, http: {paths: [{pathType: %s, path: %q, backend: {service: {name: a, port: {number: 80}}}}]}}]}}
`, annotations, host, pathType, path)
}

func routeManifest(kind, spec string) string {
	return fmt.Sprintf("---\n{apiVersion: gateway.networking.k8s.io/v1, kind: %s, metadata: {name: web}, spec: {%s}}\n", kind, spec)
}

func TestDerive(t *testing.T) {
	plain := Selection{Scheme: "http"}
	root := func(host, annotations string) string { return ingressManifest(host, "Exact", "/", annotations) }
	regex := func(path string) string {
		return ingressManifest("a.test", "ImplementationSpecific", path, `x.io/use-regex: "true"`)
	}
	route := func(match string) string {
		return routeManifest("HTTPRoute", "parentRefs: [{name: web, sectionName: b}], hostnames: [a.test], rules: [{matches: [{"+match+"}]}]")
	}
	gateway := routeManifest("Gateway", `gatewayClassName: c, listeners: [{name: a, protocol: HTTP, port: 80}, {name: b, protocol: HTTP, port: 81, hostname: "*.test"}]`)
	var stdin strings.Reader
	reader := must.Get(loader.New(&stdin))(t)
	for name, c := range map[string]struct {
		manifests string
		selection Selection
		want, gap string // the GET requests, and a part of the only gap
	}{
		"both schemes":      {root("a.test", ""), Selection{}, "http://a.test/ https://a.test/", ""},
		"prefix":            {ingressManifest("a.test", "Prefix", "/a%20b", ""), plain, "http://a.test/a%20b http://a.test/a%20b/aether-compare", ""},
		"wildcard":          {root("*.test", ""), plain, "http://aether-compare.test/", ""},
		"no host":           {root("", ""), plain, "http://aether-compare.invalid/", ""},
		"selected hosts":    {root("*.test", ""), Selection{Scheme: "http", Hosts: []string{"b.test", "typo"}}, "http://b.test/", "host typo"},
		"another class":     {root("a.test", "") + route(""), Selection{IngressClass: "internal"}, "", ""},
		"another namespace": {root("a.test", ""), Selection{Namespace: "shop"}, "", ""},
		"aliases":           {root("a.test", `x.io/server-alias: "b.test ~^c", x.io/from-to-www-redirect: "true"`), plain, "http://a.test/ http://b.test/ http://www.a.test/", "~^c"},
		"expression":        {regex("/api(/|$)(.*)"), plain, "http://a.test/api/ http://a.test/api http://a.test/api/a", ""},
		"alternatives":      {regex(`/(v1|v2)/\d{2}`), plain, "http://a.test/v1/11 http://a.test/v2/11", ""},
		"lookahead":         {regex("/(?!api)"), plain, "", "no path could be derived"},
		"snippet":           {root("a.test", `x.io/server-snippet: 'location ~ \.git { deny all; } if ($a) {}'`), plain, "http://a.test/.git http://a.test/", "conditions"},
		"canary":            {root("a.test", `x.io/canary: "true", x.io/canary-by-header: X-A`), plain, "http://a.test/ map[x-a:always]", ""},
		"weighted canary":   {root("a.test", `x.io/canary: "true"`), plain, "http://a.test/", "only a weight"},
		"CORS":              {root("a.test", `x.io/enable-cors: "true", x.io/cors-allow-origin: "https://b.test"`), plain, "http://a.test/ map[origin:https://b.test]", ""},
		"listener":          {gateway + route("path: {type: Exact}"), Selection{}, "http://a.test:81/", ""},
		"route conditions": {
			route(`path: {type: RegularExpression, value: '.+\.js'}, headers: [{name: X-A, type: RegularExpression, value: 'v\d'}], queryParams: [{name: q, value: a b}]`),
			plain, "http://a.test/a.js?q=a+b map[x-a:v1]", "",
		},
		"unsafe method":   {route("method: POST"), plain, "", "matches POST"},
		"missing Gateway": {routeManifest("HTTPRoute", "parentRefs: [{name: web}]"), plain, "", "add Gateway/default/web"},
		"mesh route":      {routeManifest("HTTPRoute", `parentRefs: [{group: "", kind: Service, name: web}]`), plain, "", ""},
		"another kind":    {routeManifest("GRPCRoute", "parentRefs: [{name: web}]"), plain, "", "only from Ingresses"},
		"invalid route":   {route("method: FETCH"), plain, "", "is invalid"},
		"invalid YAML":    {"apiVersion: v1\nkind: [", plain, "", "not loaded"},
		"removed version": {strings.Replace(root("a.test", ""), "networking.k8s.io/v1", "extensions/v1beta1", 1), plain, "", "aetherctl analyze"},
	} {
		t.Run(name, func(t *testing.T) {
			stdin.Reset(c.manifests)
			plan := Derive(must.Get(reader.Read(t.Context(), []string{loader.Stdin}))(t), nil, c.selection)
			var got []string
			for _, r := range plan.Requests {
				if r.Method != "HEAD" {
					got = append(got, strings.TrimSuffix(fmt.Sprint(r.URL, r.Headers), " map[]"))
				}
			}
			if diff := cmp.Diff(c.want, strings.Join(got, " ")); diff != "" {
				t.Errorf("requests (-want +got):\n%s", diff)
			}
			if len(plan.Gaps) != min(len(c.gap), 1) || !strings.Contains(fmt.Sprint(plan.Gaps), c.gap) {
				t.Errorf("got the gaps %q, want %q", plan.Gaps, c.gap)
			}
		})
	}
}

func TestTooManyAlternativesLeaveAGap(t *testing.T) {
	d := deriver{plan: newPlan()}
	d.add("rule", []origin{{"http", "a.test", "80"}}, match{paths: examples(strings.Repeat("/(a|b)", 100))})
	if len(d.plan.Requests) != 2*maxExamples || len(d.plan.Gaps) != 1 {
		t.Errorf("got %d requests and the gaps %q", len(d.plan.Requests), d.plan.Gaps)
	}
}

func TestInvalidURLsAreNamedByLine(t *testing.T) {
	for _, line := range []string{"a.test/SECRET", "ftp://a.test", "http://ann:SECRET@a.test", "http://a.test:65536", "http://*.test", "http://a.test/ SECRET"} {
		_, err := ParseURLs("urls.txt", "\ufeff# comment\r\n\r\n"+line)
		if err == nil || !strings.HasPrefix(err.Error(), "urls.txt:3: ") || strings.Contains(err.Error(), "SECRET") {
			t.Errorf("%s: got %v", line, err)
		}
	}
}
