//go:build component && long

package login_test

import (
	"strings"
	"testing"
	"time"

	"aether.io/aether/test/framework/chromium"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/wait"
)

const (
	loginForm = "Sign in to your account"
	greeting  = "\nHello, operator@example.test"
)

func TestLongLoginAtKeycloak(t *testing.T) {
	r := newRig(t)
	t.Run("AuthPolicy", r.testPolicy)
	t.Run("oauth2-proxy", r.testOAuth2Proxy)
}

func logIn(b *chromium.Browser, page, user string) {
	b.Open(page)
	b.Await(loginForm)
	b.Type("#username", user)
	b.Type("#password", "example"+chromium.Enter)
}

// The operator has 120 groups. Tokens last 10 s, and each refresh token is valid once.
func (r *rig) testPolicy(t *testing.T) {
	b, page := chromium.Start(t), r.url("shop", "/cart?item=1&note=a%26b")
	logIn(b, page, "operator")
	b.Await(page + greeting)

	const sixRequests = `Promise.all([1, 2, 3, 4, 5, 6].map(i =>
		fetch("/token-id?" + i, {redirect: "error"}).then(r => r.ok ? r.text() : Promise.reject(new Error("status " + r.status)))))`
	tokens := map[string]bool{}
	wait.Until(t, "scripts have refreshed the session twice", func() bool {
		for id := range strings.SplitSeq(must.Get(b.Eval(sixRequests))(t), ",") {
			tokens[id] = true
		}
		return len(tokens) >= 3
	}, wait.Pause(time.Second), wait.Timeout(2*time.Minute))

	b.Open(r.url("shop", "/oauth2/logout"))
	b.Await(loginForm) // so the session at the provider has ended too
	logIn(b, page, "guest")
	b.Await("Access is denied.")
}

func (r *rig) testOAuth2Proxy(t *testing.T) {
	b, page := chromium.Start(t), r.url("wiki", "/page?a=1&b=2")
	logIn(b, page, "operator")
	b.Await(page + greeting)

	// The session lasts only if each refresh delivers all parts of its cookie to the browser.
	end := time.Now().Add(25 * time.Second)
	wait.Until(t, "the session has outlasted two tokens", func() bool {
		if got := must.Get(b.Eval(`fetch("/save", {method: "POST", body: "text", redirect: "error"}).then(r => r.text())`))(t); "\n"+got != greeting {
			t.Fatalf("a script got %q", got)
		}
		return time.Now().After(end)
	}, wait.Pause(time.Second), wait.Timeout(2*time.Minute))

	b.Open(r.url("wiki", "/oauth2/sign_out?rd=/oauth2/userinfo"))
	b.Await("Unauthorized")

	guest := chromium.Start(t)
	logIn(guest, page, "guest")
	guest.Await(page + "\nForbidden")
}
