package analyze_test

import (
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"

	"aether.io/aether/internal/diagnose/analyze/code"
)

const gatewayWithParameters = `---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: web}
spec:
  gatewayClassName: coxswain
  infrastructure: {parametersRef: {group: config.aether.io, kind: GatewayParameters, name: web}}
  listeners: [{name: http, protocol: HTTP, port: 80}]
`

func TestIneffectiveMatchesAndHeaderChanges(t *testing.T) {
	const manifests = `apiVersion: config.aether.io/v1
kind: GatewayParameters
metadata: {name: web}
spec: {clients: {%s}}
` + gatewayWithParameters + `---
apiVersion: gateway.networking.k8s.io/v1
kind: %sRoute
metadata: {name: shop}
spec: {parentRefs: [{name: web}], rules: [{%s, backendRefs: [{name: shop, port: 80}]}]}
`
	const (
		underscore  = "matches: [{headers: [{name: a_b, value: c}]}]"
		spdy        = "matches: [{headers: [{name: Upgrade, type: RegularExpression, value: SPDY.*}]}]"
		unreachable = "AET2120 spec.rules[0].matches[0].headers"
		inRequest   = "AET2121 spec.rules[0].filters[0].requestHeaderModifier"
		inResponse  = "AET2121 spec.rules[0].filters[0].responseHeaderModifier"
		invalid     = "error HTTPRoute/default/shop"
	)
	request := func(s string) string {
		return "filters: [{type: RequestHeaderModifier, requestHeaderModifier: {" + s + "}}]"
	}
	response := func(s string) string {
		return "filters: [{type: ResponseHeaderModifier, responseHeaderModifier: {" + s + "}}]"
	}
	for name, c := range map[string]struct{ clients, kind, rule, want string }{
		"dropped underscore":         {"", "HTTP", underscore, unreachable},
		"rejected gRPC metadata":     {"headersWithUnderscores: Reject", "GRPC", underscore, unreachable},
		"allowed underscore":         {"headersWithUnderscores: Allow", "HTTP", underscore, ""},
		"unlisted upgrade":           {"", "HTTP", spdy, unreachable},
		"listed upgrade":             {"upgrades: [SPDY/3.1]", "HTTP", spdy, ""},
		"h2c cannot be listed":       {"upgrades: [H2C]", "HTTP", "name: a", "error GatewayParameters/default/web"},
		"adding Connection":          {"", "HTTP", response("add: [{name: Connection, value: keep-alive}]"), inResponse},
		"setting chunked encoding":   {"", "HTTP", response("set: [{name: Transfer-Encoding, value: Chunked}]"), inResponse},
		"hiding a backend's Upgrade": {"", "HTTP", response("remove: [Upgrade]"), inResponse},
		"passing WebSockets on":      {"", "HTTP", request("set: [{name: Upgrade, value: websocket}]"), inRequest},
		"setting TE for gRPC":        {"", "GRPC", request("set: [{name: TE, value: trailers}]"), inRequest},
		"blocking upgrades":          {"", "HTTP", request("remove: [Upgrade]"), invalid},
		"setting a length":           {"", "HTTP", response("set: [{name: Content-Length, value: '0'}]"), invalid},
		"setting another encoding":   {"", "HTTP", request("set: [{name: Transfer-Encoding, value: gzip}]"), invalid},
	} {
		t.Run(name, func(t *testing.T) {
			var got string
			for _, f := range run(t, config(code.Anywhere), fmt.Sprintf(manifests, c.clients, c.kind, c.rule)) {
				switch f.Severity {
				case code.Warning:
					got += string(f.Code) + " " + f.Path
				case code.Error:
					got += "error " + f.Object
				}
			}
			if diff := cmp.Diff(c.want, got); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

func TestNodePortWithoutListener(t *testing.T) {
	const manifests = `apiVersion: config.aether.io/v1
kind: GatewayParameters
metadata: {name: web}
spec: {service: {type: NodePort, nodePorts: [{port: %d, nodePort: 30080}]}}
` + gatewayWithParameters
	for port, want := range map[int]string{
		80: "",
		81: "GatewayParameters service.nodePorts: node port 30080 has no effect, because no listener has port 81",
	} {
		var got string
		for _, f := range run(t, config(code.Dedicated), fmt.Sprintf(manifests, port)) {
			if f.Code == code.GatewayNoEffect {
				got += f.Message
			}
		}
		if got != want {
			t.Errorf("port %d: got %q, want %q", port, got, want)
		}
	}
}
