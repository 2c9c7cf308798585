package ingress

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestHeadersOfTheDialect(t *testing.T) {
	snippet := func(text string) string {
		return oneIngress("web", map[string]string{"configuration-snippet": text}, "/")
	}
	plain, denial := oneIngress("web", nil, "/"), snippet(`if ($http_x_forwarded_for ~ "192") { return 403; }`)
	var removals string
	for n := range maxHeaders - 1 {
		removals += fmt.Sprintf("proxy_set_header X-%d \"\";\n", n)
	}
	const offloaded = `---
apiVersion: config.aether.io/v1
kind: GatewayParameters
metadata: {name: web, namespace: aether-system}
spec: {clients: {proxyProtocol: {mode: Require, trustedCIDRs: [10.0.0.0/8]}}}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: aether-ingress, namespace: aether-system}
spec:
  gatewayClassName: coxswain
  infrastructure: {parametersRef: {group: config.aether.io, kind: GatewayParameters, name: web}}
  listeners: [{name: https, port: 443, protocol: HTTP, allowedRoutes: {namespaces: {from: All}}}]
`
	for name, c := range map[string]struct {
		input     string
		want, not []string
		fails     bool
	}{
		"they are removed": {
			input: plain, want: []string{"- x-real-ip\n", "- proxy\n", "warning: backends no longer get X-Real-IP"}, not: []string{"whole list"},
		},
		"the dialect Standard has none": {input: fixture(t, "standard"), not: []string{"x-real-ip", "X-Real-IP"}},
		"a fixed value stays": {
			input: snippet("proxy_set_header X-Scheme https;"), want: []string{"name: x-scheme\n"}, not: []string{"- x-scheme\n"},
		},
		"a snippet passes one on": {input: snippet("proxy_set_header X-Scheme $http_x_scheme;"), not: []string{"- x-scheme\n"}},
		"a full filter":           {input: snippet(removals), want: []string{"- x-real-ip\n", "can get a client's own proxy"}},
		"trusted proxies": {
			input: plain + configMap + `{use-forwarded-headers: "true"}`, want: []string{"- x-real-ip\n", "X-Forwarded-For is the whole list"},
		},
		"trusted proxies send X-Real-IP": {
			input: plain + configMap + `{use-forwarded-headers: "true", forwarded-for-header: X-Real-IP, proxy-real-ip-cidr: 10.0.0.0/8}`,
			want:  []string{"X-Real-IP only from the trusted proxies"}, not: []string{"- x-real-ip\n"},
		},
		"a load balancer ends TLS": {input: plain + offloaded, want: []string{"name: x-forwarded-proto\n"}},
		"a denial with a class":    {input: denial + configMap + "{}", want: []string{"a client can supply that header", "statusCode: 403"}},
		"a denial without a class": {input: denial, want: []string{"the input has none"}, not: []string{"backendRefs"}, fails: true},
	} {
		t.Run(name, func(t *testing.T) {
			result, got := convert(t, config(t), c.input)
			if (result.Errors() > 0) != c.fails {
				t.Errorf("the result has %d errors:\n%s", result.Errors(), got)
			}
			for _, text := range slices.Concat(c.want, c.not) {
				if want := slices.Contains(c.want, text); strings.Contains(got, text) != want {
					t.Errorf("has %q is not %t:\n%s", text, want, got)
				}
			}
		})
	}
}
