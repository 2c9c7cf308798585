//go:build component

package auth_test

import (
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/oauth2-proxy/mockoidc"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/test/framework/authserver"
	"aether.io/aether/test/framework/must"
)

func oidc(name, fields string) string {
	return protected(name, fmt.Sprintf(`oidc: {issuer: "http://login.test/oidc", authorizationEndpoint: "http://login.test/oidc/authorize",
  tokenEndpoint: {url: "http://login.test/oidc/token", backendRef: {name: %[1]s, port: 80}},
  keys: {remote: {url: "http://login.test/oidc/.well-known/jwks.json", backendRef: {name: %[1]s, port: 80}}},
  clientID: shop, secretRef: {name: %[1]s}, scopes: [email, groups], requiredClaims: [{claim: groups, values: [engineering]}], %[2]s}`, name, fields))
}

// login protects the host <name>.test with a new provider.
func (r *rig) login(t *testing.T, name, fields string) *authserver.Provider {
	t.Helper()
	provider := must.Get(authserver.NewProvider("login.test"))(t)
	// The provider reads the client's credentials only from the body.
	basicOnly := http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		if id, password, _ := req.BasicAuth(); req.ParseForm() == nil {
			req.Form.Set("client_id", id)
			req.Form.Set("client_secret", password)
		}
		provider.ServeHTTP(w, req)
	})
	r.apply(t, service(t, name, basicOnly), secret(name, "client-secret", authserver.ClientSecret+"\n"), oidc(name, fields))
	return provider
}

// browser holds cookies. Unlike a real one, it sends secure cookies over HTTP.
type browser struct {
	*rig
	cookies map[string]string
}

func (b browser) visit(t *testing.T, want int, url string) response {
	t.Helper()
	var pairs []string
	for name, value := range b.cookies {
		pairs = append(pairs, name+"="+value)
	}
	got := b.expect(t, want, url, headers{"Cookie": strings.Join(pairs, "; ")})
	for _, c := range (&http.Response{Header: got.header}).Cookies() {
		if b.cookies[c.Name] = c.Value; c.Value == "deleted" {
			delete(b.cookies, c.Name)
		} else if !c.Secure || !c.HttpOnly || c.SameSite != http.SameSiteLaxMode {
			t.Errorf("cookie %s lacks an attribute", c.Raw)
		}
	}
	return got
}

// logIn returns a browser that has passed the provider on its way to url.
func (r *rig) logIn(t *testing.T, provider http.Handler, url string) browser {
	t.Helper()
	b := browser{r, map[string]string{}}
	redirect := b.visit(t, 302, url).header.Get("Location")
	if t.Failed() {
		t.FailNow()
	}
	answer := httptest.NewRecorder()
	provider.ServeHTTP(answer, httptest.NewRequest(http.MethodGet, redirect, http.NoBody))
	if back := b.visit(t, 302, answer.Header().Get("Location")).header.Get("Location"); back != url {
		t.Fatalf("the login ends at %q, want %q", back, url)
	}
	return b
}

// with returns a copy of the browser in which the cookie with the given suffix has another value.
func (b browser) with(suffix, value string) browser {
	out := browser{b.rig, maps.Clone(b.cookies)}
	for name := range out.cookies {
		if strings.HasSuffix(name, suffix) {
			out.cookies[name] = value
		}
	}
	return out
}

func testLogin(t *testing.T, r *rig) {
	const page = "http://login-a.test/page"
	provider := r.login(t, "login-a", `forwardAccessToken: true, claimHeaders: [{claim: email, header: X-Email}]`)
	jane := r.logIn(t, provider, page)
	got := jane.visit(t, 200, page)
	if !slices.Equal(got.received("x-email"), []string{"jane.doe@example.com"}) || len(got.received("x-aether-id-token")) > 0 ||
		!strings.HasPrefix(strings.Join(got.received("authorization"), ""), "Bearer ey") {
		t.Errorf("the backend saw %v", got.seen.Headers)
	}
	if cookies := strings.Join(got.received("cookie"), ""); strings.Contains(cookies, "-session") {
		t.Errorf("the backend could renew or replay the session with the cookies %s", cookies)
	}

	provider.QueueUser(&mockoidc.MockUser{Subject: "bob", Groups: []string{"sales"}})
	bob := r.logIn(t, provider, page)
	bob.visit(t, 403, page)

	jane.with("-0", "forged").visit(t, 302, page)
	token := strings.TrimPrefix(got.received("authorization")[0], "Bearer ")
	r.expect(t, 302, page, headers{"X-Aether-Id-Token": token, "Authorization": "Bearer " + token})

	r.login(t, "login-b", "")
	browser{r, maps.Clone(jane.cookies)}.visit(t, 302, "http://login-b.test/")

	r.apply(t, oidc("login-a", `logoutPath: /bye`)) // sessions survive an edit
	jane.visit(t, 200, page)
	leaving := browser{r, maps.Clone(jane.cookies)}
	leaving.visit(t, 302, "http://login-a.test/bye")
	leaving.visit(t, 302, page)

	r.apply(t, secret("login-a", "client-secret", "another"))
	jane.visit(t, 302, page)
}

// Envoy subscribes to a policy's secrets from within a route scope, and must drop and renew those
// subscriptions while requests use them.
func testLoginUnderChanges(t *testing.T, r *rig) {
	const page = "http://churn.test/"
	jane := r.logIn(t, r.login(t, "churn", ""), page)
	stop := r.hammer(t, map[string][]int{page: {302, 404, 503}})
	defer stop()
	for range 10 {
		r.update(t,
			object.Change{Key: object.Key{Kind: object.AuthPolicy, Namespace: "default", Name: "churn"}},
			object.Change{Key: object.Key{Kind: object.HTTPRoute, Namespace: "default", Name: "churn"}})
		r.apply(t, oidc("churn", ""))
		jane.visit(t, 200, page)
	}
}
