//go:build cluster

package upgrade_test

import (
	"net"
	"net/http"

	"aether.io/aether/test/compat/fixture"
	"aether.io/aether/test/framework/traffic"
)

const protectedNamespace = "shared-a"

// protectedRoutes are a route behind the firewall, and a route that requires an API key.
type protectedRoutes struct{ gateways }

func (g gateways) createProtectedRoutes() protectedRoutes {
	g.t.Helper()
	g.apply(protectedNamespace, fixture.ProtectedRoutes())
	return protectedRoutes{g}
}

func (p protectedRoutes) start() (flows, map[string]denial) {
	p.t.Helper()
	gateway, dial := httpAddress(p.addresses[protectedNamespace]), new(net.Dialer).DialContext
	allowed := p.startFlows(featureInterval, map[string]traffic.Config{
		"firewall": {Address: gateway, Host: fixture.FirewallHost, Kinds: http1Kinds},
		"API key":  {Address: gateway, Host: fixture.APIKeyHost, Header: fixture.APIKeyHeader(), Kinds: http1Kinds},
	})
	return allowed, map[string]denial{
		"a path that the firewall restricts": p.respondsWith(http.StatusForbidden, dial, gateway+fixture.RestrictedDir, fixture.FirewallHost),
		"a request without an API key":       p.respondsWith(http.StatusUnauthorized, dial, gateway, fixture.APIKeyHost),
	}
}

// check checks that the new controller applies the deletion of a policy.
func (p protectedRoutes) check() {
	p.t.Helper()
	p.kubectl("delete", "--namespace="+protectedNamespace, "inspectionpolicy/inspected")
	restricted := httpAddress(p.addresses[protectedNamespace]) + fixture.RestrictedDir
	p.awaitSuccess(traffic.Config{Address: restricted, Host: fixture.FirewallHost, Kinds: http1Kinds})
}
