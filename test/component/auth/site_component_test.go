//go:build component

package auth_test

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"aether.io/aether/test/framework/authserver"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/wait"
)

// site is the host <name>.test with a login, and a browser. Its rig sends requests with that browser.
type site struct {
	*rig
	*authserver.Issuer
	page      string
	manifests []string
}

// discovered returns the oidc field for the issuer of a site.
func discovered(name, fields string) string {
	return fmt.Sprintf(`oidc: {issuer: "http://%[1]s.issuer", backendRef: {name: %[1]s, port: 80}, clientID: shop, secretRef: {name: %[1]s}, %[2]s}`, name, fields)
}

func (r *rig) site(t *testing.T, name, fields string) site {
	t.Helper()
	s := site{Issuer: authserver.NewIssuer("http://" + name + ".issuer"), page: "https://" + name + ".test/page?item=1"}
	s.manifests = []string{service(t, name, s.Issuer), secret(name, "client-secret", authserver.ClientSecret), protected(name, discovered(name, fields))}
	r.apply(t, s.manifests...)
	return s.through(r)
}

// through returns the site with a new browser, whose requests go to the given proxy.
func (s site) through(proxy *rig) site {
	s.rig = &rig{port: proxy.port, client: s.Browser(proxy.port)}
	return s
}

// direct returns the same browser, except that it follows no redirects.
func (s site) direct() site {
	client := *s.client
	client.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	s.rig = &rig{port: s.port, client: &client}
	return s
}

// next returns the target of a redirect.
func (s site) next(t *testing.T, from string) string {
	t.Helper()
	return s.direct().expect(t, 302, from, nil).header.Get("Location")
}

// cookies returns the headers of a script's request with the browser's current cookies.
func (s site) cookies(t *testing.T) headers {
	t.Helper()
	var pairs []string
	for _, c := range s.client.Jar.Cookies(must.Get(url.Parse(s.page))(t)) {
		pairs = append(pairs, c.String())
	}
	return headers{"Cookie": strings.Join(pairs, "; "), "Sec-Fetch-Mode": "cors"}
}

// expired logs in, and returns when the session has expired without having been used.
func (s site) expired(t *testing.T, next authserver.Behavior) {
	t.Helper()
	s.Set(authserver.Behavior{Lifetime: time.Second})
	s.next(t, s.next(t, s.next(t, s.page)))
	expiry := time.Now().Add(time.Second)
	s.Set(next)
	wait.Until(t, "the session expires", func() bool { return time.Now().After(expiry) })
}

func (s site) expectCalls(t *testing.T, path string, want int) {
	t.Helper()
	if got := s.Calls(path); got != want {
		t.Errorf("the provider got %d requests for %s, want %d", got, path, want)
	}
}

// expectReceived checks a header at the backend. An empty value means that it is absent.
func (r response) expectReceived(t *testing.T, name, want string) {
	t.Helper()
	if got := strings.Join(r.received(name), "\n"); got != want {
		t.Errorf("the backend received %s: %q, want %q", name, got, want)
	}
}

func runCases(t *testing.T, cases map[string]func(*testing.T, *rig)) {
	t.Parallel()
	r := newRig(t)
	for name, run := range cases {
		t.Run(name, func(t *testing.T) { run(t, r) })
	}
}
