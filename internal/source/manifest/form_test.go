package manifest

import (
	"encoding/json"
	"io/fs"
	"regexp"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"aether.io/aether/charts/crds"
	"aether.io/aether/internal/source/crd"
	"aether.io/aether/test/framework/must"
)

// withSpec returns a manifest with the given fields of its spec. A policy for routes also gets a target.
func withSpec(kind, fields string) string {
	group := "gateway.networking.k8s.io"
	if kind == "AuthPolicy" || kind == "TrafficPolicy" {
		fields = "targetRefs: [{group: " + group + ", kind: Gateway, name: web}], " + fields
	}
	if strings.HasSuffix(kind, "Policy") || kind == "GatewayParameters" {
		group = "config.aether.io"
	}
	return "apiVersion: " + group + "/v1\nkind: " + kind + "\nmetadata: {name: a}\nspec: {" + fields + "}\n"
}

func TestMessagesShowTheRightForm(t *testing.T) {
	d := decoder(t)
	for name, c := range map[string]struct{ kind, fields, want string }{
		"a number as a duration":       {"HTTPRoute", `rules: [{timeouts: {request: 30}}]`, "did you mean 30s?"},
		"a fraction":                   {"HTTPRoute", `rules: [{timeouts: {request: 1.5s}}]`, "did you mean 1500ms?"},
		"a duration that a rule reads": {"HTTPRoute", `rules: [{timeouts: {request: "30", backendRequest: 1s}}]`, "did you mean 30s?"},
		"days":                         {"HTTPRoute", `rules: [{sessionPersistence: {absoluteTimeout: 7d}}]`, "did you mean 168h?"},
		"six digits":                   {"TrafficPolicy", `timeouts: {request: 150000ms}`, "did you mean 2m30s?"},
		"zero":                         {"TrafficPolicy", `timeouts: {request: 0}`, "did you mean 0s?"},
		"a fraction without a unit":    {"TrafficPolicy", `retry: {backoff: 0.1}`, "did you mean 100ms?"},
		"a negative duration":          {"TrafficPolicy", `timeouts: {request: -1s}`, "such as 30s or 1500ms"},
		"a unit in a count of seconds": {"GatewayParameters", `drainSeconds: 2m`, "did you mean 120?"},
		"a unit in milliseconds":       {"GatewayParameters", `backends: {connectTimeoutMilliseconds: 1.5s}`, "did you mean 1500?"},
		"an IPv4 address":              {"AuthPolicy", `clientIP: {allow: [192.0.2.7]}`, "did you mean 192.0.2.7/32?"},
		"an IPv6 address":              {"GatewayParameters", `service: {loadBalancerSourceRanges: ["2001:db8::1"]}`, "did you mean 2001:db8::1/128?"},
		"two ranges in one item":       {"AuthPolicy", `clientIP: {deny: ["10.0.0.0/8, 192.0.2.7"]}`, "separate items 10.0.0.0/8 and 192.0.2.7/32?"},
		"a wildcard address":           {"AuthPolicy", `clientIP: {deny: ["10.*"]}`, "/128 for one IPv6 address"},
		"a URL as a hostname":          {"HTTPRoute", `hostnames: ["https://Shop.example.com:443/"]`, "did you mean shop.example.com?"},
		"a version in a group":         {"HTTPRoute", `parentRefs: [{group: gateway.networking.k8s.io/v1, name: a}]`, "did you mean gateway.networking.k8s.io?"},
		"an underscore in a name":      {"HTTPRoute", `rules: [{name: My_rule}]`, "did you mean my-rule?"},
		"a slash after an origin":      {"HTTPRoute", `rules: [{filters: [{type: CORS, cors: {allowOrigins: ["https://a.test/"]}}]}]`, "did you mean https://a.test?"},
		"a pattern as a prefix":        {"HTTPRoute", `rules: [{matches: [{path: {value: "/a/[0-9]"}}]}]`, "needs the type RegularExpression"},
		"a slash in a gRPC service":    {"GRPCRoute", `rules: [{matches: [{method: {service: /a.B}}]}]`, "without slashes"},
		"a relative path":              {"TrafficPolicy", `healthCheck: {http: {path: healthz}}`, "did you mean /healthz?"},
		"a label whose key has dots":   {"AccessPolicy", `podSelector: {matchLabels: {a.b/c: "x y"}}`, "did you mean x-y?"},
	} {
		t.Run(name, func(t *testing.T) {
			a := decode(t, d, withSpec(c.kind, c.fields))
			if got := findings(a.Findings); a.Object != nil || len(got) != 1 || !strings.HasSuffix(got[0], c.want) || strings.Contains(got[0], "^") {
				t.Errorf("got %q, want one error that ends with %q", got, c.want)
			}
		})
	}
}

func TestEveryPatternHasADescription(t *testing.T) {
	patterns, seen := regexp.MustCompile(`"pattern":("(?:[^"\\]|\\.)*")`), map[string]bool{}
	for _, dir := range []fs.FS{must.Get(crd.GatewayAPI())(t), must.Get(fs.Sub(crds.FS, crds.Dir))(t)} {
		for _, name := range must.Get(fs.Glob(dir, "*.yaml"))(t) {
			var definition struct {
				Spec struct {
					Versions []struct {
						Schema struct {
							OpenAPIV3Schema struct {
								Properties struct{ Spec json.RawMessage }
							}
						}
					}
				}
			}
			must.NoError(t, yaml.Unmarshal(must.Get(fs.ReadFile(dir, name))(t), &definition))
			for _, v := range definition.Spec.Versions {
				for _, m := range patterns.FindAllSubmatch(v.Schema.OpenAPIV3Schema.Properties.Spec, -1) {
					var pattern string
					must.NoError(t, json.Unmarshal(m[1], &pattern))
					if !seen[pattern] && describePattern(pattern) == "" {
						t.Errorf("%s: add the pattern %s to describePattern", name, pattern)
					}
					seen[pattern] = true
				}
			}
		}
	}
	if !seen[durationPattern] {
		t.Error("the pattern of durations is in no CRD")
	}
}
