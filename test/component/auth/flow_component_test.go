//go:build component

package auth_test

import (
	"fmt"
	"net/url"
	"strings"
	"testing"

	"aether.io/aether/test/framework/authserver"
	"aether.io/aether/test/framework/must"
)

func TestLoginFlow(t *testing.T) {
	runCases(t, map[string]func(*testing.T, *rig){
		"invalid ID tokens":           testInvalidIDTokens,
		"invalid callbacks":           testInvalidCallbacks,
		"invalid metadata":            testInvalidMetadata,
		"tabs and history":            testTabsAndHistory,
		"a route for one path":        testLoginForOnePath,
		"two logins on a host":        testTwoLogins,
		"TLS ends at a load balancer": testRedirectScheme,
		"an internal discovery URL":   testDiscoveryURL,
		"special characters":          testSpecialCharactersInSecret,
		"logout":                      testLogout,
	})
}

func query(t *testing.T, location string) url.Values {
	t.Helper()
	return must.Get(url.Parse(location))(t).Query()
}

// The checks are those of OpenID Connect Core 1.0, 3.1.3.7.
func testInvalidIDTokens(t *testing.T, r *rig) {
	s := r.site(t, "invalid", "")
	for name, b := range map[string]authserver.Behavior{
		"none":             {NoIDToken: true},
		"another issuer":   {Claims: claims{"iss": "http://other.issuer"}},
		"another audience": {Claims: claims{"aud": "other"}},
		"another party":    {Claims: claims{"aud": []string{"shop", "other"}, "azp": "other"}},
		"another nonce":    {Claims: claims{"nonce": "other"}},
		"expired":          {Claims: claims{"exp": 1000}},
		"no subject":       {Claims: claims{"sub": ""}},
	} {
		t.Run(name, func(t *testing.T) {
			s.Set(b)
			s.expect(t, 401, s.page, nil)
		})
	}
	s.Set(authserver.Behavior{})
	s.Rotate()
	s.expect(t, 200, s.page, nil)
	r.apply(t, protected("invalid", discovered("invalid", `keys: {inline: '`+newIssuer(t, "other").keys(t)+`'}`)))
	s.through(r).expect(t, 401, s.page, nil)
}

func testInvalidCallbacks(t *testing.T, r *rig) {
	s := r.site(t, "callback", "")
	callback := s.next(t, s.next(t, s.page))
	stranger := s.through(r)
	stranger.next(t, s.page)
	stranger.expect(t, 401, callback, nil)
	for _, u := range []string{callback + "AAAA", callback + "&iss=other", strings.Replace(callback, "code=", "error=<b>", 1), "https://callback.test/oauth2/callback"} {
		if got := s.expect(t, 401, u, nil); got.header.Get("Content-Type") != "text/plain" {
			t.Errorf("%s: the response has the headers %v", u, got.header)
		}
	}
	s.expectCalls(t, "/token", 0)
	s.expect(t, 200, callback, nil)
}

func testInvalidMetadata(t *testing.T, r *rig) {
	for name, metadata := range map[string]map[string]string{
		"issuer": {"issuer": "http://other.issuer"},
		"host":   {"token_endpoint": "http://elsewhere.invalid/token"}, // the Gateway allows no external names
		"scheme": {"authorization_endpoint": "javascript:alert(1)"},
	} {
		s := r.site(t, "metadata-"+name, "")
		s.Set(authserver.Behavior{Metadata: metadata})
		s.expect(t, 503, s.page, nil)
	}
}

func testTabsAndHistory(t *testing.T, r *rig) {
	s := r.site(t, "tabs", "")
	callbacks := map[string]string{}
	for _, uri := range []string{"/a?x=%2F&y=1+2", "//other.test/", "/b?q=" + strings.Repeat("x", 2000)} {
		callbacks["https://tabs.test"+uri] = s.next(t, s.next(t, "https://tabs.test"+uri))
	}
	if cookies := s.cookies(t)["Cookie"]; strings.Contains(cookies, ";") {
		t.Errorf("unfinished logins pile up cookies: %s", cookies)
	}
	for page, callback := range callbacks {
		for range 2 {
			if got := s.next(t, callback); got != page {
				t.Errorf("the login ends at %q, want %q", got, page)
			}
		}
	}
	s.expectCalls(t, "/token", len(callbacks))
}

// under returns a route for a path of the host <host>.test, and its policy.
func under(host, path, fields string) string {
	return strings.NewReplacer(host+"-"+path+".test", host+".test", `"/"`, `"/`+path+`"`).Replace(protected(host+"-"+path, fields))
}

func testLoginForOnePath(t *testing.T, r *rig) {
	s := r.site(t, "paths", "")
	r.apply(t, under("alone", "admin", discovered("paths", "")), under("beside", "admin", discovered("paths", "")), route("beside", "/"))
	for _, host := range []string{"https://alone.test", "https://beside.test"} {
		s.expect(t, 200, host+"/admin/users", nil)
		s.next(t, host+"/oauth2/logout")
		s.next(t, host+"/admin/users")
	}
	s.next(t, "https://alone.test/oauth2/logout")
	for _, own := range []string{"/oauth2/callback?state=1&code=2", "/oauth2/logout"} { // the open application keeps its paths
		s.direct().expect(t, 200, "https://beside.test"+own, nil)
	}
}

func testTwoLogins(t *testing.T, r *rig) {
	s := r.site(t, "two", "")
	const admin, quiet = "https://both.test/admin", "forwardTokenCookies: false"
	for _, binding := range []string{"false", "true"} {
		// The rig's own route must stay open, so a second listener has the policy.
		r.apply(t, strings.Replace(fmt.Sprintf(base, r.port), "listeners: [", fmt.Sprintf("listeners: [{name: both, protocol: HTTP, port: %d, hostname: both.test}, ", r.port), 1),
			strings.Replace(protected("both", "binding: "+binding+", "+discovered("two", quiet)), "kind: HTTPRoute, name: both", "kind: Gateway, name: web, sectionName: both", 1),
			under("both", "admin", discovered("two", quiet+`, requiredClaims: [{claim: role, values: [admin]}]`)))
		s.Set(authserver.Behavior{})
		s = s.through(r)
		s.expect(t, 200, "https://both.test/", nil)
		s.expect(t, 403, admin, nil)

		s.Set(authserver.Behavior{Claims: claims{"role": "admin"}})
		s = s.through(r)
		s.expect(t, 200, admin, nil)
		s.expect(t, 200, "https://both.test/", nil)
		if cookies := strings.Join(s.direct().expect(t, 200, admin, nil).received("cookie"), ""); strings.Contains(cookies, "session") {
			t.Errorf("the backend received a session: %s", cookies)
		}
		s.next(t, "https://both.test/oauth2/logout")
		if s.page = admin; strings.Contains(s.cookies(t)["Cookie"], "session") {
			t.Errorf("the logout left a session: %v", s.cookies(t))
		}
	}
}

func testRedirectScheme(t *testing.T, r *rig) {
	s := r.site(t, "layer4", `redirectScheme: https, authorizationParameters: {audience: "a&b"}`)
	plain := headers{"X-Forwarded-Proto": "http"}
	q := query(t, s.direct().expect(t, 302, s.page, plain).header.Get("Location"))
	if q.Get("redirect_uri") != "https://layer4.test/oauth2/callback" || q.Get("audience") != "a&b" {
		t.Errorf("the authorization request has %v", q)
	}
	s.expect(t, 200, s.page, plain)
}

func testDiscoveryURL(t *testing.T, r *rig) {
	s := r.site(t, "internal", `discoveryURL: "http://internal.default.svc/.well-known/openid-configuration"`)
	s.expect(t, 200, s.page, nil)
}

// RFC 6749, 2.3.1 escapes the secret within Authorization, but some providers compare it as it is.
func testSpecialCharactersInSecret(t *testing.T, r *rig) {
	const value = "a+b/c="
	s := r.site(t, "special", "")
	r.apply(t, secret("special", "client-secret", value))
	for _, c := range []struct {
		expected      string
		status, calls int
	}{
		{url.QueryEscape(value), 200, 1},
		{value, 200, 2},
		{value, 200, 1},
		{url.QueryEscape(value), 200, 2},
		{"other", 401, 2},
	} {
		s.Set(authserver.Behavior{Secret: c.expected})
		before := s.Calls("/token")
		s.through(r).expect(t, c.status, s.page, nil)
		s.expectCalls(t, "/token", before+c.calls)
	}
}

func testLogout(t *testing.T, r *rig) {
	s := r.site(t, "logout", `postLogoutURL: "https://www.test/bye"`)
	s.expect(t, 200, s.page, nil)
	location := s.next(t, "https://logout.test/oauth2/logout?from=menu")
	if q := query(t, location); !strings.HasPrefix(location, s.URL+"/logout?") || q.Get("id_token_hint") == "" || q.Get("post_logout_redirect_uri") != "https://www.test/bye" {
		t.Errorf("the logout leads to %s", location)
	}
	if left := s.cookies(t)["Cookie"]; left != "" {
		t.Errorf("the logout left the cookies %s", left)
	}
}
