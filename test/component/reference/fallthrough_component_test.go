//go:build component

package reference_test

import (
	"fmt"
	"testing"

	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/test/component/reference"
)

// nestedHosts returns a Gateway whose routes have nested hostnames. Padding adds that many wildcard
// routes and as many routes without hostnames.
func nestedHosts(at placement, padding int) []object.Object {
	gateway := &gatewayv1.Gateway{TypeMeta: kind(gatewayAPI, "Gateway"), ObjectMeta: meta(pool, at.prefix)}
	gateway.Spec.GatewayClassName = gatewayv1.ObjectName(at.class)
	gateway.Spec.Listeners = []gatewayv1.Listener{
		{Name: "any", Port: at.port, Protocol: gatewayv1.HTTPProtocolType},
		{Name: "tenant", Port: at.port, Protocol: gatewayv1.HTTPProtocolType, Hostname: new(gatewayv1.Hostname("*.tenant.test"))},
		{Name: "exact", Port: at.port, Protocol: gatewayv1.HTTPProtocolType, Hostname: new(gatewayv1.Hostname("exact.test"))},
	}
	objects := []object.Object{gateway}
	add := func(listener gatewayv1.SectionName, path string, backend gatewayv1.ObjectName, hostnames ...gatewayv1.Hostname) *gatewayv1.HTTPRouteRule {
		r := &gatewayv1.HTTPRoute{TypeMeta: kind(gatewayAPI, "HTTPRoute"), ObjectMeta: meta(pool, fmt.Sprint(at.prefix, "-", len(objects)))}
		r.Spec.ParentRefs = []gatewayv1.ParentReference{{Name: gatewayv1.ObjectName(at.prefix), SectionName: &listener}}
		r.Spec.Hostnames = hostnames
		r.Spec.Rules = []gatewayv1.HTTPRouteRule{{
			Matches:     []gatewayv1.HTTPRouteMatch{{Path: &gatewayv1.HTTPPathMatch{Value: &path}}},
			BackendRefs: []gatewayv1.HTTPBackendRef{{BackendRef: gatewayv1.BackendRef{BackendObjectReference: gatewayv1.BackendObjectReference{Name: backend, Port: new(int32(80))}}}},
		}}
		objects = append(objects, r)
		return &r.Spec.Rules[0]
	}
	add("any", "/", "b0")
	add("any", "/a/b/c/d", "b0")
	add("any", "/a", "b1", "*.test")
	add("any", "/a/b", "b2", "*.shop.test")
	add("any", "/a/b/c", "b3", "w.shop.test")
	add("any", "/missing", "missing", "w.shop.test", "*.shop.test")
	add("any", "/login", "b3", "w.shop.test", "*.shop.test").Filters = []gatewayv1.HTTPRouteFilter{{
		Type: gatewayv1.HTTPRouteFilterExtensionRef, ExtensionRef: &gatewayv1.LocalObjectReference{Group: "example.com", Kind: "Login", Name: "sso"},
	}}
	add("any", "/(", "b3", "invalid.test", "*.invalid.test").Matches[0].Path.Type = new(gatewayv1.PathMatchRegularExpression)
	add("any", "/a/b", "b3", "w.invalid.test")
	add("tenant", "/a/b", "b4")
	add("tenant", "/a/b/c", "b5", "w.tenant.test")
	add("exact", "/a/b", "b6")
	for i := range padding {
		add("any", "/padding", "b7", gatewayv1.Hostname(fmt.Sprintf("*.p%d.test", i)))
		add("any", fmt.Sprint("/padding", i), "b7")
	}
	return objects
}

// hostCase is a request, and the backend or status that it must get.
type hostCase struct{ host, path, want string }

func backendAt(name string) string { return pool + "/" + name + ":80" }

// checkHosts sends each request with several spellings of its host, in both scope modes. The padded tables are too
// large for copies of the fallback routes, so they use the merged encoding.
func checkHosts(t *testing.T, objects func(at placement, padding int) []object.Object, cases []hostCase) {
	t.Helper()
	r := newRig(t)
	var groups [][]object.Object
	var places []placement
	for slot, padding := range []int{0, 60} {
		for _, class := range []string{"single", "perhost"} {
			places = append(places, r.at(slot, class))
			groups = append(groups, r.admit(objects(r.at(slot, class), padding)))
		}
	}
	r.run(groups...)
	for _, c := range cases {
		for _, at := range places {
			for _, suffix := range []string{"", ".", ":80", ".:8080"} {
				q := reference.Request{Port: at.port, Method: "GET", Host: c.host + suffix, Target: c.path}
				if got := r.client.send(q); got != c.want {
					t.Errorf("%s: %s: got %s, want %s", at.prefix, describe(q), got, c.want)
				}
			}
		}
	}
}

func TestHostnameFallThrough(t *testing.T) {
	checkHosts(t, nestedHosts, []hostCase{
		{"w.shop.test", "/a/b/c/d", backendAt("b3")}, // the hostname outranks a longer prefix
		{"w.shop.test", "/a/b", backendAt("b2")},
		{"w.shop.test", "/a", backendAt("b1")},
		{"w.shop.test", "/", backendAt("b0")},
		{"W.Shop.TEST", "/a/b/c", backendAt("b3")},
		{"W.Shop.TEST", "/", backendAt("b0")},
		{"ww.shop.test", "/a/b/c", backendAt("b2")},
		{"w-shop.test", "/a/b/c", backendAt("b1")},
		{"shop.test", "/a/b/c", backendAt("b1")},
		{"w.shop.test.example", "/a/b/c", backendAt("b0")},
		{"w.shop.test", "/missing", "500"},
		{"w.shop.test", "/login", "500"},
		{"W.shop.test", "/login", "500"},
		{"x.y.shop.test", "/login", "500"},
		{"invalid.test", "/a", "404"},
		{"w.invalid.test", "/a", "404"},
		{"w.invalid.test", "/a/b", backendAt("b3")},
		{"w.tenant.test", "/a/b/c", backendAt("b5")},
		{"w.tenant.test", "/a/b", backendAt("b4")},
		{"w.tenant.test", "/a", "404"},
		{"W.Tenant.test", "/", "404"},
		{"exact.test", "/a/b", backendAt("b6")},
		{"exact.test", "/a", "404"},
		{"EXACT.test", "/", "404"},
	})
}

// The policies deny every request to the route for *.shop.test/a/b, and to the listener for *.tenant.test.
func TestAuthPolicySurvivesHostnameFallThrough(t *testing.T) {
	protected := func(at placement, padding int) []object.Object {
		objects := nestedHosts(at, padding)
		p := &configv1.AuthPolicy{TypeMeta: kind("config.aether.io/v1", "AuthPolicy"), ObjectMeta: meta(pool, at.prefix)}
		p.Spec.TargetRefs = append(targetRefs(objects[4], nil), targetRefs(objects[0], new(gatewayv1.SectionName("tenant")))...)
		p.Spec.ClientIP = &configv1.ClientIPFilter{Deny: []configv1.CIDR{"127.0.0.0/8"}}
		return append(objects, p)
	}
	checkHosts(t, protected, []hostCase{
		{"x.shop.test", "/a/b/c", "403"},
		{"w.shop.test", "/a/b", "403"},
		{"W.Shop.TEST", "/a/b", "403"},
		{"w.shop.test", "/a/x/../%62", "403"},
		{"w.shop.test", "/A/b", "404"},
		{"W.shop.test", "//a/b", "404"},
		{"w.shop.test", "/a%2Fb", "404"},
		{"x.shop.test", "/x/..%2Fa/b", "404"},
		{"x.shop.test", "/x/%2e%2e;p/a/b", "404"},
		{"w.shop.test", "/a/b/c", backendAt("b3")},
		{"w.shop.test", "/a", backendAt("b1")},
		{"shop.test", "/a/b", backendAt("b1")},
		{"shop.test", "/A/b", backendAt("b0")},
		{"w.tenant.test", "/a/b/c", "403"},
		{"W.Tenant.test", "/a/b", "403"},
		{"exact.test", "/a/b", backendAt("b6")},
	})
}
