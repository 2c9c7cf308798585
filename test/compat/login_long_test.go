//go:build component && long

package compat_test

import (
	"net/http"
	"testing"

	"aether.io/aether/test/cluster/build"
	"aether.io/aether/test/compat/fixture"
	"aether.io/aether/test/framework/authserver"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/wait"
)

// A proxy of 0.2.0 has no auth service. Under this controller, it enforces the policies that it could before, and
// denies the requests of the others.
func TestLongReleasedProxyKeepsLoginsAndTokens(t *testing.T) {
	s, in, bin := startRelease(t, build.FirstMeshRelease())
	issuer := fixture.StartProvider(t, "127.0.0.1")
	const keys = `issuer: "http://login.test", keys: {remote: {url: "http://login.test/keys", backendRef: {name: login, port: 80}}}`
	const claims = `requiredClaims: [{claim: sub, values: [user]}]`
	must.Get(in.Write("login.yaml", issuer.Manifest+fixture.ProtectedRoute("api", `jwt: {providers: [{`+keys+`}], `+claims+`}`)+
		fixture.ProtectedRoute("app", `oidc: {`+keys+`, `+claims+`, authorizationEndpoint: "http://login.test/authorize",
  clientID: shop, secretRef: {name: login},
  tokenEndpoint: {url: "http://login.test/token", backendRef: {name: login, port: 80}}}`)))(t)

	newBrowser := func() *http.Client {
		b := issuer.Browser(fixture.HTTPPort + s.config.Offset)
		b.CheckRedirect = func(r *http.Request, via []*http.Request) error {
			if r.URL.Host != "login.test" { // as with HSTS, so that it sends its cookies
				r.URL.Scheme = "https"
			}
			return wait.Expect(len(via) < 10, "too many redirects")
		}
		return b
	}
	await := func(b *http.Client, name string, want int) {
		t.Helper()
		wait.Equal(t, "the status of "+name, want, func() int {
			req := must.Get(http.NewRequest(http.MethodGet, "https://"+name+".example.com/", http.NoBody))(t)
			req.Header.Set("Authorization", "Bearer "+issuer.Token())
			resp := must.Get(b.Do(req))(t)
			defer resp.Body.Close()
			return resp.StatusCode
		}, patiently, wait.Dump(in.Dump))
	}
	user := newBrowser()
	await(user, "app", 200)
	logins := issuer.Calls("/authorize")

	replaceController(t, in, bin)
	must.Get(in.Write("new.yaml", fixture.ProtectedRoute("new", `jwt: {providers: [{`+keys+`}], allowPreflights: true}`)))(t)
	await(user, "new", 503)
	await(user, "api", 200)
	if await(user, "app", 200); issuer.Calls("/authorize") != logins {
		t.Error("the session ended with the controller")
	}
	await(newBrowser(), "app", 200)
	issuer.Set(authserver.Behavior{Claims: authserver.Claims{"sub": "other"}})
	await(newBrowser(), "app", 403)
	await(user, "api", 403)
}
