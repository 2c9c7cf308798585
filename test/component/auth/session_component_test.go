//go:build component

package auth_test

import (
	"crypto/rand"
	"fmt"
	"strings"
	"testing"

	"aether.io/aether/test/framework/authserver"
)

// The cases repeat their requests, because Envoy's cache decides about the second.
func TestSessions(t *testing.T) {
	runCases(t, map[string]func(*testing.T, *rig){
		"the application's cookies":        testApplicationCookies,
		"many groups":                      testManyGroups,
		"the application's Authorization":  testApplicationAuthorization,
		"claims from UserInfo":             testUserInfo,
		"a password under a binding login": testPasswordUnderBindingLogin,
		"hosts":                            testSessionHosts,
		"beside bearer tokens":             testLoginBesideTokens,
	})
}

func testApplicationCookies(t *testing.T, r *rig) {
	s := r.site(t, "cookies", "")
	s.expect(t, 200, s.page, nil)
	session := s.cookies(t)["Cookie"]
	prefix := session[:len("aether-01234567-")]
	for _, own := range []string{`note="a\054 b"; id=inner; id=outer`, `json={"a":[1,2]}; flag; empty=; aether-session-1=x; name=é`} {
		sent := prefix + "id=forged; " + strings.Replace(own, "; ", "; "+session+"; ", 1)
		for range 2 {
			got := strings.Join(r.expect(t, 200, "http://cookies.test/", headers{"Cookie": sent}).received("cookie"), "\n")
			if kept, tokens, _ := strings.Cut(got, "; "+prefix+"id=ey"); kept != own || !strings.Contains(tokens, prefix+"access=ey") {
				t.Errorf("the backend received %q, want %q and the tokens", got, own)
			}
		}
	}
	r.expect(t, 200, "http://cookies.test/", headers{"Cookie": "latin=\xe9; " + prefix + "new=1; " + session})
}

func testManyGroups(t *testing.T, r *rig) {
	s := r.site(t, "groups", "forwardTokenCookies: false")
	for count, want := range map[int]int{120: 200, 600: 200, 2000: 401} {
		groups := make([]string, count)
		for i := range groups {
			groups[i] = "team-" + rand.Text()
		}
		s.Set(authserver.Behavior{Claims: claims{"groups": groups}})
		s = s.through(r)
		for range 2 {
			s.expect(t, want, s.page, nil).expectReceived(t, "cookie", "")
		}
		for cookie := range strings.SplitSeq(s.cookies(t)["Cookie"], "; ") {
			if len(cookie) > 4096 {
				t.Errorf("a browser would refuse a cookie of %d bytes", len(cookie))
			}
		}
	}
}

func testApplicationAuthorization(t *testing.T, r *rig) {
	s := r.site(t, "own", "")
	for fields, want := range map[string]string{"": "", "preserveAuthorization: true": "Key 1", "preserveAuthorization: true, forwardAccessToken: true": "Key 1"} {
		r.apply(t, protected("own", discovered("own", fields)))
		s.expect(t, 200, s.page, nil)
		for range 2 {
			s.expect(t, 200, s.page, headers{"Authorization": "Key 1"}).expectReceived(t, "authorization", want)
		}
	}
}

func testSessionHosts(t *testing.T, r *rig) {
	s := r.site(t, "hosts", "")
	s.page = "https://a.hosts.test/"
	for fields, sibling := range map[string]int{"": 401, "cookieDomain: hosts.test": 200} {
		r.apply(t, strings.Replace(protected("hosts", discovered("hosts", fields)), "[hosts.test]", "[a.hosts.test, b.hosts.test, ghosts.test]", 1))
		s = s.through(r)
		s.expect(t, 200, s.page, nil)
		s.expect(t, sibling, "https://b.hosts.test/", headers{"Sec-Fetch-Mode": "cors"})
		r.expect(t, sibling, "http://b.hosts.test/", s.cookies(t))
		r.expect(t, 401, "http://ghosts.test/", s.cookies(t))
		s.expect(t, 200, "https://ghosts.test/", nil)
		s.next(t, s.page+"oauth2/logout")
		s.next(t, s.page)
	}
}

func testLoginBesideTokens(t *testing.T, r *rig) {
	s := r.site(t, "mixed", "")
	r.apply(t, protected("mixed", discovered("mixed", "")+fmt.Sprintf(`, jwt: {providers: [{issuer: %q, backendRef: {name: mixed, port: 80}}]}`, s.URL)))
	valid, invalid := "Bearer "+s.Token(), "Bearer "+authserver.NewIssuer(s.URL).Token()
	for range 2 {
		s.direct().expect(t, 200, s.page, headers{"Authorization": valid}).expectReceived(t, "authorization", valid)
		s.direct().expect(t, 401, s.page, headers{"Authorization": invalid})
		s.next(t, s.page)
	}
	s.expect(t, 200, s.page, nil)
	s.expect(t, 200, s.page, headers{"Authorization": invalid}).expectReceived(t, "authorization", "")
}

func testUserInfo(t *testing.T, r *rig) {
	s := r.site(t, "info", `forwardTokenCookies: false, requiredClaims: [{claim: groups, values: [ops]}], claimHeaders: [{claim: email, header: X-Email}]`)
	info := claims{"groups": []string{"ops"}, "email": "user@info.test"}
	signed := func(by *authserver.Issuer, c claims) authserver.Behavior {
		by.Set(authserver.Behavior{Claims: c})
		return authserver.Behavior{SignedUserInfo: by.Token()}
	}
	for name, c := range map[string]struct {
		authserver.Behavior
		want  int
		email string
	}{
		"only there":                {authserver.Behavior{UserInfo: info}, 200, "user@info.test"},
		"signed":                    {signed(s.Issuer, info), 200, "user@info.test"},
		"signed with another key":   {signed(authserver.NewIssuer(s.URL), info), 403, ""},
		"signed for another client": {signed(s.Issuer, claims{"groups": "ops", "aud": "other"}), 403, ""},
		"signed as another issuer":  {signed(s.Issuer, claims{"groups": "ops", "iss": "other"}), 403, ""},
		"signed for another user":   {signed(s.Issuer, claims{"groups": "ops", "sub": "other"}), 403, ""},
		"the ID token wins":         {authserver.Behavior{UserInfo: info, Claims: claims{"groups": "sales"}}, 403, ""},
		"another subject":           {authserver.Behavior{UserInfo: claims{"groups": "ops", "sub": "other"}}, 403, ""},
		"down":                      {authserver.Behavior{Failures: map[string]int{"/userinfo": 503}}, 503, ""},
		"down, but it is not vital": {authserver.Behavior{Failures: map[string]int{"/userinfo": 503}, Claims: claims{"groups": "ops"}}, 200, ""},
	} {
		t.Run(name, func(t *testing.T) {
			s.Set(c.Behavior)
			s.through(r).expect(t, c.want, s.page, nil).expectReceived(t, "x-email", c.email)
		})
	}
	s.expired(t, authserver.Behavior{UserInfo: info}) // a refresh asks again
	s.direct().expect(t, 200, s.page, nil)
}

func testPasswordUnderBindingLogin(t *testing.T, r *rig) {
	s := r.site(t, "stacked", "")
	r.apply(t, protected("stacked", "binding: true, "+discovered("stacked", "")), secret("second", "auth", "ann:"+bcryptHash),
		attachedPolicy("AuthPolicy", "second", "HTTPRoute/stacked", "basic: {secretRef: {name: second}}"))
	for range 2 {
		s.through(r).direct().expect(t, 302, s.page, basic("ann:example"))
		s.expect(t, 401, s.page, nil)
		s.expect(t, 200, s.page, basic("ann:example"))
	}
}
