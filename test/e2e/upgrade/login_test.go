//go:build cluster

package upgrade_test

import (
	"context"
	"net"
	"net/http"

	"aether.io/aether/test/cluster/network"
	"aether.io/aether/test/compat/fixture"
	"aether.io/aether/test/framework/traffic"
)

const loginNamespace = "shared-a"

// login is a route that requires an OIDC login. Its provider runs in the test's process.
type login struct {
	gateways
	provider fixture.Provider
	sessions fixture.Sessions
}

func (g gateways) createLogin() *login {
	g.t.Helper()
	provider := fixture.StartProvider(g.t, network.IPv4.Host.String())
	g.apply(loginNamespace, provider.Manifest+fixture.LoginRoute())
	return &login{gateways: g, provider: provider}
}

func (l *login) start() (flows, map[string]denial) {
	l.t.Helper()
	gateway := httpAddress(l.addresses[loginNamespace])
	l.sessions = l.provider.LogIn(l.t, gateway)
	// The clients keep the cookies of the release. A redirect to the provider leads to the Gateway, and fails with 404.
	dial := func(ctx context.Context, protocol, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, protocol, gateway)
	}
	allowed := l.startFlows(featureInterval, map[string]traffic.Config{
		"login session": {Dial: dial, Address: gateway, Host: fixture.LoginHost, Header: l.sessions.Header(), Kinds: requestKinds},
	})
	return allowed, map[string]denial{"a request without a session": l.respondsWith(http.StatusFound, dial, gateway, fixture.LoginHost)}
}

func (l *login) check() {
	l.t.Helper()
	l.sessions.Check(l.t)
}
