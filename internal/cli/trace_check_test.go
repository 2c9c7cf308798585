package cli

import (
	"fmt"
	"strings"
	"testing"
)

const idleService = `{apiVersion: v1, kind: Service, metadata: {name: idle}, spec: {ports: [{port: 80}]}}
---
{apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, metadata: {name: idle, labels: {kubernetes.io/service-name: idle}}, addressType: IPv4, ports: [{port: 80}], endpoints: []}`

func TestTraceExternalChecksWithoutEndpoints(t *testing.T) {
	route := fmt.Sprintf(settingsManifests, "")
	policy := func(kind, target, fields string) string {
		return fmt.Sprintf("{apiVersion: config.aether.io/v1, kind: %s, metadata: {name: %s}, spec: {targetRefs: [{group: gateway.networking.k8s.io, kind: %s, name: a}], %s}}\n---\n",
			kind, strings.ToLower(target), target, fields)
	}
	own := func(fields string) string { return route + policy("AuthPolicy", "HTTPRoute", fields) }
	const (
		check      = "external: {protocol: HTTP, backendRef: {name: idle, port: 80}}"
		lenient    = "external: {protocol: HTTP, backendRef: {name: idle, port: 80}, allowPreflights: true}"
		fails      = "503 from the proxy: the external check of AuthPolicy/default/httproute fails: backend default/idle:80 has no endpoints"
		forwards   = "forward to default/a:80"
		preflight  = "-X OPTIONS -H Origin:http://b.test -H Access-Control-Request-Method:PUT"
		annotation = `{apiVersion: networking.k8s.io/v1, kind: Ingress, spec: {ingressClassName: nginx, rules: [{host: a.test,
  http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: a, port: {number: 80}}}}]}}]},
  metadata: {name: a, annotations: {nginx.ingress.kubernetes.io/auth-url: "http://idle.default.svc.cluster.local/check"}}}
---
`
	)
	for name, c := range map[string]struct{ manifests, flags, want string }{
		"HTTP":                {own(check), "", fails},
		"gRPC":                {own("external: {protocol: GRPC, backendRef: {name: idle, port: 80}}"), "", fails},
		"an Ingress":          {annotation, "", "500 from the proxy: the external check of Ingress/default/a fails"},
		"a ready Service":     {own("external: {protocol: HTTP, backendRef: {name: a, port: 80}}"), "", forwards},
		"another check":       {own("satisfy: Any, clientIP: {allow: [192.0.2.0/24]}, " + check), "", "the request must pass another check"},
		"a preflight":         {own(check), preflight, fails},
		"an exempt preflight": {own(lenient), preflight, forwards},
		"not a preflight":     {own(lenient), "-X OPTIONS", fails},
		"an empty origin":     {own(lenient), "-X OPTIONS -H Origin: -H Access-Control-Request-Method:PUT", fails},
		"a public route":      {own("public: true") + policy("AuthPolicy", "Gateway", check), "", forwards},
		"a failing processor": {own(check) + policy("InspectionPolicy", "Gateway", "processor: {backendRef: {name: idle, port: 80}}"), "", fails},
		"a replaced check":    {own("merge: true, external: {protocol: HTTP, backendRef: {name: a, port: 80}}") + policy("AuthPolicy", "Gateway", check), "", forwards},
	} {
		out, _, err := execute(t, c.manifests+idleService, strings.Fields("trace http://a.test/ - "+c.flags)...)
		if !strings.Contains(strings.Join(strings.Fields(out), " "), c.want) {
			t.Errorf("%s: the output lacks %q (error %v):\n%s", name, c.want, err, out)
		}
	}
}
