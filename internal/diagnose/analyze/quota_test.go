package analyze_test

import (
	"fmt"
	"strings"
	"testing"

	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/diagnose/analyze/code"
)

// routeOverQuota analyzes a schema-valid route with 16 hosts and 128 regular expressions.
func routeOverQuota(t *testing.T) []analyze.Finding {
	var b strings.Builder
	b.WriteString(gatewayOfOne + `---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: shop}
spec:
  parentRefs: [{name: web}]
  hostnames: [`)
	for i := range 16 {
		fmt.Fprintf(&b, "h%d.example.com, ", i)
	}
	b.WriteString("]\n  rules:\n")
	for i := range 16 {
		b.WriteString("  - matches:\n")
		for j := range 8 {
			fmt.Fprintf(&b, "    - {path: {type: RegularExpression, value: '/%d/%d/%s'}}\n", i, j, strings.Repeat(".{1000}", 4))
		}
	}
	return run(t, config(code.Anywhere), b.String())
}

func aListenerOverQuota(t *testing.T) []analyze.Finding {
	c := config(code.Anywhere)
	c.Limits = &analyze.Limits{SharedListeners: 1}
	return run(t, c, gatewayOfOne+"  - {name: second, protocol: HTTP, port: 81}\n")
}

func aDedicatedGatewayWhileDisabled(t *testing.T) []analyze.Finding {
	c := config(code.Cluster)
	c.Limits = &analyze.Limits{SharedOnly: true}
	return run(t, c, gatewayOfOne+`  infrastructure: {parametersRef: {group: config.aether.io, kind: GatewayParameters, name: own}}
---
apiVersion: config.aether.io/v1
kind: GatewayParameters
metadata: {name: own}
spec: {mode: Dedicated}
`)
}
