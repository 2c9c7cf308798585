package envoy_test

import (
	"testing"

	routev3 "github.com/envoyproxy/go-control-plane/envoy/config/route/v3"
	"google.golang.org/protobuf/proto"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/envoy/route"
	"aether.io/aether/test/framework/must"
)

// encodeInOwnScope returns the Envoy routes of a host that has only r, and no fallback.
func encodeInOwnScope(t *testing.T, r envoy.Route) []*routev3.Route {
	t.Helper()
	r.Name, r.Backends = "shop/cart/0/0", []envoy.WeightedBackend{{Cluster: "shop/cart/80", Weight: 1}}
	host := envoy.VirtualHost{Host: "a.example", Routes: []envoy.Route{r}}
	scope := envoy.Scope{Table: "shop/web/80", Host: host.Host, PerHost: true, VirtualHosts: []envoy.VirtualHost{host}}
	var m routev3.ScopedRouteConfiguration
	must.NoError(t, proto.Unmarshal(must.Get(scope.Resource())(t).Payload, &m))
	return m.GetRouteConfiguration().GetVirtualHosts()[0].GetRoutes()
}

func TestAHostEndsWith404OnlyIfARequestCanReachIt(t *testing.T) {
	for name, c := range map[string]struct {
		route envoy.Route
		want  bool
	}{
		"every path":    {envoy.Route{Path: envoy.PathMatch{Value: "/"}}, false},
		"a prefix":      {envoy.Route{Path: envoy.PathMatch{Value: "/cart"}}, true},
		"only the root": {envoy.Route{Path: envoy.PathMatch{Kind: route.PathExact, Value: "/"}}, true},
		"a method":      {envoy.Route{Method: "GET"}, true},
		"a query":       {envoy.Route{Query: []route.QueryMatch{{Name: "a", Value: "b"}}}, true},
	} {
		routes := encodeInOwnScope(t, c.route)
		if got := routes[len(routes)-1].GetDirectResponse().GetStatus() == 404; got != c.want {
			t.Errorf("%s: the host ends with 404: %t, want %t", name, got, c.want)
		}
	}
}

func TestMetadataOmitsOnlyTheTrafficSettingsOfAnIngress(t *testing.T) {
	for name, c := range map[string]struct {
		policies []route.AppliedPolicy
		want     bool
	}{
		"traffic settings":         {[]route.AppliedPolicy{{Inline: true}}, false},
		"unusable settings":        {[]route.AppliedPolicy{{Inline: true, Denies: true}}, true},
		"restricted access":        {[]route.AppliedPolicy{{Inline: true, Restricts: true}}, true},
		"settings beside a policy": {[]route.AppliedPolicy{{Inline: true}, {}}, true},
	} {
		routes := encodeInOwnScope(t, envoy.Route{Policies: c.policies})
		if got := routes[len(routes)-1].GetMetadata() != nil; got != c.want {
			t.Errorf("%s: the route has metadata: %t, want %t", name, got, c.want)
		}
	}
}
