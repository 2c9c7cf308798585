package cli

import (
	"strings"
	"testing"
)

func TestTraceAppliesExclusionsAndHeaderConditions(t *testing.T) {
	const manifests = `
{apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {aether.io/managed: "true"}}}
---
{apiVersion: v1, kind: Service, metadata: {name: cart, namespace: shop}, spec: {selector: {app: cart}, ports: [{name: http, port: 80}]}}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: cart, namespace: shop}
spec:
  parentRefs: [{group: "", kind: Service, name: cart}]
  rules:
  - backendRefs: [{name: cart, port: 80}]
  - matches: [{path: {value: /rule}}]
    filters: [{type: RequestHeaderModifier, requestHeaderModifier: {set: [{name: X-Team, value: blue}]}}]
    backendRefs: [{name: cart, port: 80}]
  - matches: [{path: {value: /backend}}]
    backendRefs: [{name: cart, port: 80, filters: [{type: RequestHeaderModifier, requestHeaderModifier: {remove: [X-Team]}}]}]
---
apiVersion: config.aether.io/v1
kind: AccessPolicy
metadata: {name: cart, namespace: shop}
spec:
  podSelector: {}
  rules:
  - action: Allow
    from: [{namespace: shop}]
    notFrom: [{namespace: shop, serviceAccount: guest}]
    ports: [80]
    http: [{notMethods: [PUT], notPaths: [/admin/*], headers: [{name: X-Team, values: [blue]}, {name: Host, values: [cart]}]}]
`
	for args, want := range map[string]string{
		"front http://cart -H x-team:blue":               "allows the call",
		"front http://cart/rule -H x-team:red":           "allows the call",
		"front http://cart/backend -H x-team:blue":       "may change",
		"front http://cart":                              "condition for the header x-team",
		"front http://cart -H x-team:blue -H x-team:red": "condition for the header x-team",
		"front http://cart.shop -H x-team:blue":          "condition for the header host",
		"front http://cart/ADMIN":                        "paths other than /admin/*",
		"front http://cart -X PUT":                       "methods other than PUT",
		"guest http://cart":                              "callers other than ServiceAccount shop/guest",
	} {
		out, _, err := execute(t, manifests, strings.Fields("trace -o json --from sa/shop/"+args+" -")...)
		if !strings.Contains(out, want) {
			t.Errorf("%s: want %q; %v:\n%s", args, want, err, out)
		}
	}
}
