package ingress

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/migrate"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/test/framework/migratetest"
	"aether.io/aether/test/framework/must"
)

var update = flag.Bool("update", false, "rewrite testdata/*.out.yaml")

func config(t *testing.T) Config {
	c := Config{Config: migratetest.Config(t)}
	c.Analysis.Now = time.Unix(2000, 0)
	return c
}

// load returns valid documents that were created at the given time.
func load(t *testing.T, text string, created int64) []analyze.Document {
	t.Helper()
	list := must.Get(config(t).Load([]byte(text)))(t)
	for _, d := range list {
		if d.Object == nil || len(d.Problems) > 0 {
			t.Fatalf("%s is invalid: %+v", d.Key, d.Problems)
		}
		d.Object.SetCreationTimestamp(metav1.Unix(created, 0))
	}
	return list
}

func fixture(t *testing.T, name string) string {
	return string(must.Get(os.ReadFile("testdata/" + name + ".in.yaml"))(t))
}

func fixtures(t *testing.T) (names []string) {
	for _, file := range must.Get(filepath.Glob("testdata/*.in.yaml"))(t) {
		names = append(names, strings.TrimSuffix(filepath.Base(file), ".in.yaml"))
	}
	if len(names) == 0 {
		t.Fatal("found no test data")
	}
	return names
}

func convert(t *testing.T, c Config, input string) (migrate.Result, string) {
	t.Helper()
	result := must.Get(Convert(c, load(t, input, 1000)))(t)
	return result, string(must.Get(result.YAML())(t))
}

// convertFiles is like convert, but takes the documents as they are loaded.
func convertFiles(t *testing.T, c Config, input string) string {
	t.Helper()
	result := must.Get(Convert(c, must.Get(c.Load([]byte(input)))(t)))(t)
	return string(must.Get(result.YAML())(t))
}

func expect(t *testing.T, got string, want, not []string) {
	t.Helper()
	for _, text := range slices.Concat(want, not) {
		if wanted := slices.Contains(want, text); strings.Contains(got, text) != wanted {
			t.Errorf("has %q is not %t:\n%s", text, wanted, got)
		}
	}
}

func TestGolden(t *testing.T) {
	for _, name := range fixtures(t) {
		t.Run(name, func(t *testing.T) {
			result, got := convert(t, config(t), fixture(t, name))
			file := "testdata/" + name + ".out.yaml"
			if *update {
				must.NoError(t, os.WriteFile(file, []byte(got), 0o600))
			}
			if diff := cmp.Diff(string(must.Get(os.ReadFile(file))(t)), got); diff != "" {
				t.Errorf("run with -update to accept (-want +got):\n%s", diff)
			}
			if (result.Errors() > 0) != (name == "errors") {
				t.Errorf("the result has %d errors", result.Errors())
			}
		})
	}
}

// oneIngress returns an Ingress for shop.example.com.
func oneIngress(name string, annotations map[string]string, paths ...string) string {
	text := fmt.Sprintf("---\napiVersion: networking.k8s.io/v1\nkind: Ingress\nmetadata:\n  name: %s\n  namespace: shop\n  annotations:\n    owner: shop\n", name)
	for short, value := range annotations {
		text += fmt.Sprintf("    nginx.ingress.kubernetes.io/%s: %q\n", short, value)
	}
	text += "spec:\n  ingressClassName: nginx\n  rules:\n  - host: shop.example.com\n    http:\n      paths:\n"
	for i, path := range paths {
		text += fmt.Sprintf("      - {path: %q, pathType: ImplementationSpecific, backend: {service: {name: %s-%d, port: {number: 80}}}}\n", path, name, i)
	}
	return text
}

func only(names ...string) (list []key.Name) {
	for _, name := range names {
		list = append(list, key.Name{Namespace: "shop", Name: name})
	}
	return list
}

const configMap = "---\napiVersion: v1\nkind: ConfigMap\nmetadata: {name: ingress-nginx-controller, namespace: edge}\ndata: "

func onGateway(c *Config) { c.Gateway = key.Name{Namespace: "edge", Name: "web"} }

func TestNotes(t *testing.T) {
	closed, allow := "statusCode: 503", map[string]string{"allowlist-source-range": "10.0.0.0/8"}
	clients := oneIngress("web", map[string]string{"auth-tls-secret": "shop/ca"}, "/")
	gateway := `---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: web, namespace: edge}
spec:
  gatewayClassName: coxswain
  listeners: [{name: plain, port: 80, protocol: HTTP}, {name: tls, port: 443, protocol: HTTPS, tls: {certificateRefs: [{name: default}]}}]
`
	for name, c := range map[string]struct {
		input     string
		change    func(*Config)
		want, not []string
	}{
		"a rule that would overtake a restricted Ingress is closed": {
			input:  oneIngress("web", map[string]string{"rewrite-target": "/$1"}, "/(.*)") + oneIngress("admin", allow, "/admin/users"),
			change: func(c *Config) { c.Ingresses = only("web") },
			want:   []string{"would take restricted requests from Ingress/shop/admin", "changes which requests meet the restrictions of Ingress/shop/admin", closed},
		},
		"deleting a server-snippet exposes the Ingresses that stay": {
			input:  oneIngress("web", map[string]string{"server-snippet": "allow 10.0.0.0/8; deny all;"}, "/") + oneIngress("app", nil, "/app"),
			change: func(c *Config) { c.Ingresses = only("web") },
			want:   []string{"error: Ingress/shop/web: deleting the Ingress removes restrictions from Ingress/shop/app"},
		},
		"deleting a rewrite ends the regular expressions of the others": {
			input:  oneIngress("web", map[string]string{"rewrite-target": "/"}, "/web") + oneIngress("app", nil, "/app"),
			change: func(c *Config) { c.Ingresses = only("web") },
			want:   []string{"warning: Ingress/shop/web: deleting the Ingress ends the matching by regular expressions for Ingress/shop/app"},
		},
		"deleting app-root changes the default rule of another": {
			input:  oneIngress("app", map[string]string{"app-root": "/app"}, "/app") + oneIngress("web", nil, "/web"),
			change: func(c *Config) { c.Ingresses = only("app") },
			want:   []string{"deleting the Ingress changes the rules of Ingress/shop/web"},
		},
		"a canary that is not selected is named": {
			input:  oneIngress("web", nil, "/") + oneIngress("next", map[string]string{"canary": "true"}, "/"),
			change: func(c *Config) { c.Ingresses = only("web") }, want: []string{"the share of the canary Ingress/shop/next"},
		},
		"client certificates keep a host closed": {input: clients, want: []string{closed, "mode: Required", "kind: ReferenceGrant"}},
		"merged parameters open the host": {
			input: clients, change: func(c *Config) { c.ParametersMerged = true }, want: []string{"name: ssl-client-verify"}, not: []string{closed, "error:"},
		},
		"a restricting key closes all rules": {
			input: configMap + "{server-snippet: 'deny all;'}\n" + oneIngress("web", nil, "/"), want: []string{"error: ConfigMap/edge/ingress-nginx-controller: data[server-snippet]", "return 503 closes all paths", closed},
			not: []string{"backendRefs"},
		},
		"an ignored key does not": {
			input: configMap + "{server-snippet: 'deny all;'}\n" + oneIngress("web", nil, "/"), change: func(c *Config) { c.IgnoredKeys = []string{"server-snippet"} },
			want: []string{"backendRefs"}, not: []string{closed, "error:"},
		},
		"the Gateway must accept the routes and the ListenerSet": {
			input: gateway + fixture(t, "paths"), change: onGateway,
			want: []string{"allow namespace shop in its allowedRoutes", "allow namespace shop in its spec.allowedListeners", "sectionName: plain"},
		},
		"no ListenerSet bypasses the policy of a listener": {
			input: gateway + fixture(t, "paths") + `---
apiVersion: config.aether.io/v1
kind: AuthPolicy
metadata: {name: office, namespace: edge}
spec: {targetRefs: [{group: gateway.networking.k8s.io, kind: Gateway, name: web, sectionName: tls}], clientIP: {allow: [10.0.0.0/8]}}
`, change: onGateway, want: []string{"would bypass AuthPolicy/edge/office"}, not: []string{"kind: ListenerSet"},
		},
		"an existing object keeps its name": {
			input: oneIngress("web", nil, "/") + "---\napiVersion: gateway.networking.k8s.io/v1\nkind: HTTPRoute\nmetadata: {name: web, namespace: shop}\nspec: {}\n",
			want:  []string{"name: web-2\n"}, not: []string{"name: web\n  namespace: shop\nspec:\n  hostnames"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			own := config(t)
			if c.change != nil {
				c.change(&own)
			}
			_, got := convert(t, own, c.input)
			expect(t, got, c.want, c.not)
		})
	}
}

func TestBadSelections(t *testing.T) {
	web := oneIngress("web", nil, "/")
	for want, c := range map[string]struct {
		input  string
		change func(*Config)
	}{
		"found no Ingress shop/other":  {web, func(c *Config) { c.Ingresses = only("other") }},
		"found no Ingress to convert":  {web, func(c *Config) { c.Namespace = "other" }},
		"found no ConfigMap a/b":       {web, func(c *Config) { c.ConfigMap = key.Name{Namespace: "a", Name: "b"} }},
		`has no key "hsts"`:            {web + configMap + "{}\n", func(c *Config) { c.IgnoredKeys = []string{"hsts"} }},
		"several controllers":          {web + configMap + "{}\n" + strings.Replace(configMap, "edge", "inner", 1) + "{}\n", onGateway},
		"--class needs one controller": {web, func(c *Config) { c.Classes = []string{"nginx"} }},
		"add that Gateway": {web + `---
apiVersion: gateway.networking.k8s.io/v1
kind: ListenerSet
metadata: {name: other, namespace: shop}
spec: {parentRef: {name: aether-ingress, namespace: aether-system}, listeners: [{name: http, port: 8080, protocol: HTTP}]}
`, func(*Config) {}},
		"omit --gateway": {fixture(t, "standard"), func(c *Config) { c.Gateway = key.Name{Namespace: "a", Name: "b"} }},
	} {
		own := config(t)
		c.change(&own)
		if _, err := Convert(own, load(t, c.input, 1000)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want an error with %q", err, want)
		}
	}
}

func TestLongIngressIsSplit(t *testing.T) {
	var paths []string
	for i := range 20 {
		paths = append(paths, fmt.Sprintf("/p%d", i))
	}
	_, text := convert(t, config(t), oneIngress(strings.Repeat("a", 50), nil, paths...))
	rules := 0
	for _, d := range load(t, text, 0) {
		if o, is := d.Object.(*gatewayv1.HTTPRoute); is {
			rules += len(o.Spec.Rules)
		}
	}
	if want := 2 * (len(paths) + 1); rules != want { // both listeners, each with a default rule
		t.Errorf("got %d rules, want %d:\n%s", rules, want, text)
	}
}

func TestRulesWithoutAHostReachManyListeners(t *testing.T) {
	var hosts []string
	for i := range maxListeners + 1 {
		hosts = append(hosts, fmt.Sprintf("h%d.example.com", i))
	}
	input := strings.Replace(fixture(t, "standard"), `hosts: ["site.example.com"]`, "hosts: ["+strings.Join(hosts, ",")+"]", 1)
	if result, text := convert(t, config(t), input); result.Errors() > 0 || strings.Count(text, "sectionName: h64.example.com") != 1 {
		t.Errorf("want no error, and a route on the last listener:\n%s", text)
	}
}

func TestSecondRunIgnoresTheFirstResult(t *testing.T) {
	input := fixture(t, "shared")
	_, first := convert(t, config(t), input)
	if _, second := convert(t, config(t), input+first); second != first {
		t.Errorf("(-first +second):\n%s", cmp.Diff(first, second))
	}
}

func TestNotesStayComments(t *testing.T) {
	const attack = "x\nkind: Secret\r\u0085\u2028\u2029\x1b[2J\xff"
	text := string(must.Get(migrate.Result{{Subject: attack, Notes: []migrate.Note{{Severity: migrate.Error, Field: attack, Message: attack}}}}.YAML())(t))
	if strings.Count(text, "\n") != 1 || strings.ContainsFunc(strings.TrimSuffix(text, "\n"), func(c rune) bool { return c < ' ' || c > '~' }) {
		t.Errorf("got %q, want one printable line", text)
	}
}

func TestInvalidIngressIsAnError(t *testing.T) {
	c := config(t)
	result := must.Get(Convert(c, must.Get(c.Load([]byte(strings.Replace(oneIngress("web", nil, "/"), "ImplementationSpecific", "Glob", 1))))(t)))(t)
	i := slices.IndexFunc(result, func(s migrate.Section) bool {
		return s.Subject == (object.Key{Kind: object.Ingress, Namespace: "shop", Name: "web"}).String()
	})
	if i < 0 || result.Errors() == 0 || len(result[i].Objects) > 0 {
		t.Errorf("got %+v, want an error for the Ingress", result)
	}
}

func TestOlderIngressOfASavedFileKeepsItsPath(t *testing.T) {
	saved := func(name, created string) string {
		return strings.Replace(oneIngress(name, nil, "/cart"), "metadata:\n", "metadata:\n  creationTimestamp: "+created+"\n", 1)
	}
	for _, newer := range []string{"2025-01-01T00:00:00Z", "null", "yesterday"} {
		got := convertFiles(t, config(t), saved("i0", "2024-01-01T00:00:00Z")+saved("i1", newer))
		expect(t, got, []string{"name: i0-0"}, []string{"name: i1-0"})
	}
}
