//go:build component

package auth_test

import (
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"aether.io/aether/test/framework/authserver"
	"aether.io/aether/test/framework/wait"
)

func TestRefresh(t *testing.T) {
	runCases(t, map[string]func(*testing.T, *rig){
		"without an ID token":  testRefreshWithoutIDToken,
		"parallel requests":    testParallelRefresh,
		"two proxies":          testRefreshOnTwoProxies,
		"a cached session":     testCachedSessionExpires,
		"during an outage":     testRefreshDuringOutage,
		"with another subject": testRefreshWithAnotherSubject,
		"one session fails":    testRefreshFailsForOneSession,
		"with fewer claims":    testRefreshWithFewerClaims,
	})
}

func testRefreshWithoutIDToken(t *testing.T, r *rig) {
	s := r.site(t, "no-id", `claimHeaders: [{claim: sub, header: X-User}]`)
	s.expired(t, authserver.Behavior{NoIDToken: true})
	for range 3 {
		s.direct().expect(t, 200, s.page, nil).expectReceived(t, "x-user", "user")
	}
	s.expectCalls(t, "/token", 2)
}

func testParallelRefresh(t *testing.T, r *rig) {
	s := r.site(t, "parallel", "")
	s.expired(t, authserver.Behavior{})
	old := s.cookies(t)
	request := func() {
		got := r.expect(t, 200, "http://parallel.test/", old)
		if got.header.Get("Set-Cookie") == "" || got.header.Get("Cache-Control") != "private" {
			t.Errorf("the response lacks the new session, or may be cached: %v", got.header)
		}
	}
	var requests sync.WaitGroup
	for range 6 {
		requests.Go(request)
	}
	requests.Wait()
	request() // a late one
	s.expectCalls(t, "/token", 2)
}

// A request with the old cookie reaches the second proxy after the first has used the refresh token.
func testRefreshOnTwoProxies(t *testing.T, r *rig) {
	s, other := r.site(t, "replicas", ""), newRig(t)
	other.apply(t, s.manifests...)
	second := s.through(other)
	second.client.Jar = s.client.Jar
	s.expired(t, authserver.Behavior{})
	old := s.cookies(t)
	s.direct().expect(t, 200, s.page, nil)
	if got := s.through(other).direct().expect(t, http.StatusTemporaryRedirect, s.page, old); got.header.Get("Location") != s.page {
		t.Errorf("the script is sent to %q, want it to repeat its request", got.header.Get("Location"))
	}
	second.direct().expect(t, 200, s.page, headers{"Sec-Fetch-Mode": "cors"})

	s.next(t, "https://replicas.test/oauth2/logout")
	second.next(t, s.next(t, s.next(t, s.page))) // one proxy begins a login, and the other completes it
	s.direct().expect(t, 200, s.page, nil)
}

func testCachedSessionExpires(t *testing.T, r *rig) {
	s := r.site(t, "demoted", `requiredClaims: [{claim: role, values: [admin]}]`)
	s.Set(authserver.Behavior{Lifetime: 2 * time.Second, Claims: claims{"role": "admin"}})
	s.expect(t, 200, s.page, nil)
	s.Set(authserver.Behavior{Claims: claims{"role": "guest"}})
	wait.Equal(t, "the refresh removes the role", 403, func() int { return s.get(t, s.page, nil).status })
	s.direct().expect(t, 403, s.page, nil) // the denial has delivered the new session
	s.expectCalls(t, "/authorize", 1)
}

func testRefreshDuringOutage(t *testing.T, r *rig) {
	s := r.site(t, "outage", "")
	s.expired(t, authserver.Behavior{Down: true})
	s.direct().expect(t, 503, s.page, nil)
	s.Set(authserver.Behavior{Failures: map[string]int{"/token": 404}})
	s.direct().expect(t, 503, s.page, nil)
	s.Set(authserver.Behavior{Failures: map[string]int{"/keys": 503}})
	r.apply(t, protected("outage", discovered("outage", `keys: {remote: {url: "http://unknown.test/keys", backendRef: {name: outage, port: 80}}}`)))
	s.direct().expect(t, 503, s.page, nil)
	s.Set(authserver.Behavior{})
	s.direct().expect(t, 200, s.page, nil)
}

func testRefreshWithAnotherSubject(t *testing.T, r *rig) {
	s := r.site(t, "subject", "")
	s.expired(t, authserver.Behavior{Claims: claims{"sub": "other"}})
	s.direct().expect(t, 302, s.page, nil)
}

func testRefreshFailsForOneSession(t *testing.T, r *rig) {
	const page = "http://failing.test/"
	s := r.site(t, "failing", "")
	s.expired(t, authserver.Behavior{})
	session := s.cookies(t)["Cookie"]
	for _, ambiguous := range []authserver.Response{
		{Status: 500, Body: `{"error": "server_error"}`},
		{Status: 500},
		{Status: 502},
		{Status: 429},
		{Status: 403},
		{Status: 200, Body: "{}"},
	} {
		s.Set(authserver.Behavior{Refresh: ambiguous})
		failure, _, _ := strings.Cut(r.expect(t, 503, page, headers{"Cookie": session}).header.Get("Set-Cookie"), ";")
		longAgo := strings.TrimRight(failure, "0123456789") + "1"
		got := r.expect(t, 302, page, headers{"Cookie": session + "; " + longAgo})
		if changed := strings.Join(got.header["Set-Cookie"], "\n"); strings.Contains(changed, "-session-") {
			t.Errorf("%v changes the session: %s", ambiguous, changed)
		}
	}

	s.Set(authserver.Behavior{Refresh: authserver.Response{Status: 500, Body: `{"error": "invalid_request"}`}}) // as from Dex
	s.expect(t, 200, s.page, nil)
	s.expectCalls(t, "/authorize", 2)
	s.Set(authserver.Behavior{}) // it was an outage after all
	r.expect(t, 200, page, headers{"Cookie": session})
}

func testRefreshWithFewerClaims(t *testing.T, r *rig) {
	s := r.site(t, "fewer", `requiredClaims: [{claim: role, values: [admin]}]`)
	s.expired(t, authserver.Behavior{})
	login := s.next(t, s.page)
	s.Set(authserver.Behavior{Claims: claims{"role": "admin"}})
	s.expect(t, 200, login, nil)
}
