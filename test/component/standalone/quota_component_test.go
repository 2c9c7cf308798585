//go:build component

package standalone_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
)

// oversizedRoute returns a valid route with 16 hosts and 128 regular expressions, which would use over 1 GB of
// Envoy's memory.
func oversizedRoute(name, backend string) string {
	var b strings.Builder
	fmt.Fprintf(&b, "apiVersion: gateway.networking.k8s.io/v1\nkind: HTTPRoute\nmetadata: {name: %s}\nspec:\n  parentRefs: [{name: web}]\n  hostnames:\n", name)
	for i := range 16 {
		fmt.Fprintf(&b, "  - h%d.%s.example.com\n", i, name)
	}
	b.WriteString("  rules:\n")
	for i := range 16 {
		fmt.Fprintf(&b, "  - backendRefs: [{name: %s, port: 80}]\n    matches:\n", backend)
		for j := range 8 {
			fmt.Fprintf(&b, "    - {path: {type: RegularExpression, value: '/%d/%d/%s'}}\n", i, j, strings.Repeat(".{1000}", 4))
		}
	}
	return b.String()
}

func TestRouteOverQuotaDoesNotAffectOthers(t *testing.T) {
	w := start(t, map[string]string{"gateway.yaml": gateway, "a.yaml": backend(t, "a"), "greedy.yaml": oversizedRoute("greedy", "a"), "route.yaml": route("one", "a")})
	w.waitForResponse("one.example.com", http.StatusOK, "a")
	w.conditionBecomes("httproute/default/greedy.yaml", "Accepted", "False TooMuchForSharedProxies: the route needs about ")
	w.waitForResponse("h1.greedy.example.com", http.StatusNotFound, "")
	w.write("greedy.yaml", route("greedy", "a"))
	w.waitForResponse("greedy.example.com", http.StatusOK, "a")
	w.conditionBecomes("httproute/default/greedy.yaml", "Accepted", "True")
}
