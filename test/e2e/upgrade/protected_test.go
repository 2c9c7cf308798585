//go:build cluster

package upgrade_test

import (
	"fmt"
	"net"
	"net/http"
	"strings"

	"aether.io/aether/test/compat/fixture"
	"aether.io/aether/test/framework/traffic"
)

const protectedNamespace = "shared-a"

// protectedRoutes are a route behind the firewall, and a route that requires an API key.
type protectedRoutes struct{ gateways }

func (g gateways) createProtectedRoutes() protectedRoutes {
	g.t.Helper()
	g.apply(protectedNamespace, fixture.ProtectedRoutes())
	g.loadFirewalls()
	return protectedRoutes{g}
}

// loadFirewalls sends a request through each shared proxy. Version 0.4.0 loads its rules during the first one, which
// can time out on a busy node. The proxies of this tree get no such help.
func (g gateways) loadFirewalls() {
	g.t.Helper()
	port := g.kubectl("get", system, "service/"+protectedNamespace+"-web-coxswain",
		fmt.Sprintf("--output=jsonpath={.spec.ports[?(@.port==%d)].targetPort}", fixture.HTTPPort))
	ips := g.kubectl("get", system, "pods", "--selector=app.kubernetes.io/component=shared-proxy", "--output=jsonpath={.items[*].status.podIP}")
	for ip := range strings.FieldsSeq(ips) {
		restricted := net.JoinHostPort(ip, port) + fixture.RestrictedDir
		denied := g.respondsWith(http.StatusForbidden, new(net.Dialer).DialContext, restricted, fixture.FirewallHost)
		g.await("the firewall at "+ip+" responds", func() error { return denied.attempt(g.t.Context()) })
	}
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
