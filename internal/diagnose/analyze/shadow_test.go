package analyze_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/diagnose/analyze/code"
	"aether.io/aether/internal/model/object"
)

// routeWith returns an HTTPRoute attached to the Gateway web.
func routeWith(name, hostnames string, rules ...string) string {
	return fmt.Sprintf(`---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: %s}
spec:
  parentRefs: [{name: web}]
  hostnames: [%s]
  rules: [%s]
`, name, hostnames, strings.Join(rules, ", "))
}

// matching returns a rule with the given matches.
func matching(matches ...string) string {
	return "{matches: [" + strings.Join(matches, ", ") + "], backendRefs: [{name: shop, port: 80}]}"
}

func TestShadowedMatches(t *testing.T) {
	const (
		cart = "{path: {value: /cart}}"
		all  = "{backendRefs: [{name: shop, port: 80}]}"
	)
	for name, c := range map[string]struct {
		routes []string
		want   []string // object, path and the message
	}{
		"identical matches": {
			[]string{routeWith("a", "shop.example.com", matching(cart)), routeWith("b", "shop.example.com", matching("{method: GET}", cart))},
			[]string{"HTTPRoute/default/b spec.rules[0].matches[1] receives no requests for shop.example.com: the identical match spec.rules[0].matches[0] of HTTPRoute/default/a wins because its route sorts first by name (on a cluster, the older route wins)"},
		},
		"default matches": {
			[]string{routeWith("b", "shop.example.com", all), routeWith("a", "shop.example.com", all)},
			[]string{"HTTPRoute/default/b spec.rules[0].matches[0] receives no requests for shop.example.com: the identical match spec.rules[0].matches[0] of HTTPRoute/default/a wins because its route sorts first by name (on a cluster, the older route wins)"},
		},
		"only for the hosts of both": {
			[]string{routeWith("a", "a.example.com, b.example.com", matching(cart)), routeWith("b", "b.example.com, c.example.com", matching(cart))},
			[]string{"HTTPRoute/default/b spec.rules[0].matches[0] receives no requests for b.example.com: the identical match spec.rules[0].matches[0] of HTTPRoute/default/a wins because its route sorts first by name (on a cluster, the older route wins)"},
		},
		"in one route": {
			[]string{routeWith("a", "a.example.com", matching(cart), matching("{path: {type: PathPrefix, value: /cart/}}"))},
			[]string{"HTTPRoute/default/a spec.rules[1].matches[0] receives no requests for a.example.com: the identical match spec.rules[0].matches[0] of HTTPRoute/default/a wins because it comes first in the same route"},
		},
		"header order and filters are ignored": {
			[]string{
				routeWith("a", "a.example.com", matching("{headers: [{name: X-A, value: a}, {name: x-b, value: b}]}")),
				routeWith("b", "a.example.com", "{matches: [{path: {value: /}, headers: [{name: x-b, value: b}, {name: x-a, value: a}]}], filters: [{type: RequestRedirect, requestRedirect: {scheme: https}}]}"),
			},
			[]string{"HTTPRoute/default/b spec.rules[0].matches[0] receives no requests for a.example.com: the identical match spec.rules[0].matches[0] of HTTPRoute/default/a wins because its route sorts first by name (on a cluster, the older route wins)"},
		},
		"not if they differ in anything": {
			routes: []string{
				routeWith("a", "a.example.com", matching(cart, "{path: {type: Exact, value: /cart}}", "{path: {value: /cart}, method: GET}")),
				routeWith("b", "a.example.com", matching("{path: {value: /cart}, headers: [{name: x, value: a}]}", "{path: {value: /cart}, headers: [{name: x, value: b}]}",
					"{path: {value: /cart}, headers: [{name: x, value: a, type: RegularExpression}]}", "{path: {value: /cart}, queryParams: [{name: x, value: a}]}", "{path: {value: /Cart}}")),
				routeWith("c", "c.example.com", matching(cart)),
			},
		},
		"not if one names the host more precisely": {
			routes: []string{routeWith("a", `"*.example.com"`, matching(cart)), routeWith("b", "shop.example.com", matching(cart))},
		},
	} {
		t.Run(name, func(t *testing.T) {
			gateway := gatewayOfOne
			if strings.Contains(name, "precisely") {
				gateway = strings.Replace(gatewayOfOne, "port: 80}", "port: 80, hostname: shop.example.com}", 1)
			}
			var got []string
			for _, f := range run(t, config(code.Anywhere), gateway+strings.Join(c.routes, "")) {
				if f.Code == code.Shadowed {
					got = append(got, f.Object+" "+f.Path+" "+f.Message)
				}
			}
			if !slices.Equal(got, c.want) {
				t.Errorf("found\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(c.want, "\n"))
			}
		})
	}
}

// A common case is an HTTPS redirect on one listener and the real route on another.
func TestMatchReachableOnAnotherListenerIsNotShadowed(t *testing.T) {
	const cart = "{path: {value: /cart}}"
	gateway := strings.Replace(gatewayOfOne, "port: 80}", "port: 80}\n  - {name: other, protocol: HTTP, port: 8080}", 1)
	first := strings.Replace(routeWith("a", "shop.example.com", matching(cart)), "{name: web}", "{name: web, sectionName: other}", 1)
	for name, c := range map[string]struct {
		second   string
		reported bool
	}{
		"at both":           {routeWith("b", "shop.example.com", matching(cart)), false},
		"at no other":       {strings.Replace(routeWith("b", "shop.example.com", matching(cart)), "{name: web}", "{name: web, sectionName: other}", 1), true},
		"at the port alone": {strings.Replace(routeWith("b", "shop.example.com", matching(cart)), "{name: web}", "{name: web, port: 8080}", 1), true},
	} {
		t.Run(name, func(t *testing.T) {
			all := run(t, config(code.Anywhere), gateway+first+c.second)
			reported := slices.ContainsFunc(all, func(f analyze.Finding) bool { return f.Code == code.Shadowed })
			if reported != c.reported {
				t.Errorf("reported = %t, want %t: %+v", reported, c.reported, all)
			}
		})
	}
}

func TestNewerRouteIsShadowedOnCluster(t *testing.T) {
	const cart = "{path: {value: /cart}}"
	for name, c := range map[string]struct {
		old  string
		want string
	}{
		"the first by name is younger":  {"b", "HTTPRoute/default/a: receives no requests for shop.example.com: the identical match spec.rules[0].matches[0] of HTTPRoute/default/b wins because its route is older"},
		"the first by name is older":    {"a", "HTTPRoute/default/b: receives no requests for shop.example.com: the identical match spec.rules[0].matches[0] of HTTPRoute/default/a wins because its route is older"},
		"both routes have the same age": {"", "HTTPRoute/default/b: receives no requests for shop.example.com: the identical match spec.rules[0].matches[0] of HTTPRoute/default/a wins because its route is the same age and sorts first by namespace and name"},
	} {
		t.Run(name, func(t *testing.T) {
			documents := read(t, gatewayOfOne+routeWith("a", "shop.example.com", matching(cart))+routeWith("b", "shop.example.com", matching(cart))+served)
			for _, d := range documents {
				if d.Key.Kind == object.HTTPRoute && d.Key.Name != c.old {
					d.Object.SetCreationTimestamp(metav1.Unix(1_800_000_000, 0))
				} else {
					d.Object.SetCreationTimestamp(metav1.Unix(1_700_000_000, 0))
				}
			}
			var got []string
			for _, f := range analyzed(t, config(code.Cluster), documents) {
				if f.Code == code.Shadowed {
					got = append(got, f.Object+": "+f.Message)
				}
			}
			if !slices.Equal(got, []string{c.want}) {
				t.Errorf("found\n%s\nwant\n%s", strings.Join(got, "\n"), c.want)
			}
		})
	}
}

// served is the Service of the Gateway web.
const served = `---
apiVersion: v1
kind: Service
metadata: {namespace: aether-system, name: default-web-coxswain, labels: {app.kubernetes.io/managed-by: aether-controller}}
spec: {type: ClusterIP, clusterIPs: [192.0.2.1], ports: [{port: 80, targetPort: 10000}]}
`
