package session

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"
	"unicode/utf8"

	"aether.io/aether/internal/envoy/auth"
	"aether.io/aether/test/framework/must"
)

func newJar(t *testing.T, issuer string, cookies ...string) *Jar {
	t.Helper()
	login := &auth.Login{Provider: auth.Provider{Issuer: issuer}, CookieKey: make([]byte, 32), CookiePrefix: "aether-01234567-"}
	return must.Get(NewCodec(login))(t).Jar("shop.test", cookies)
}

func TestLifetimes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		first, s := newJar(t, "a"), Session{Expiry: time.Now(), RefreshToken: "1"}
		flow := first.Begin("/page")
		if err := first.Save(s); err != nil || !first.MayRetry(s) {
			t.Fatalf("no retry, or %v", err)
		}
		next := newJar(t, "a", first.Changes()...)
		if got, err := next.Resume(flow.State); got != flow || err != nil || !next.MayRetry(s) {
			t.Errorf("at once: got %+v, %v, or no retry", got, err)
		}
		if _, exists := newJar(t, "b", first.Changes()...).Session(); exists {
			t.Error("the session is valid for another issuer")
		}
		<-time.After(flowLifetime)
		_, exists := next.Session()
		if got, err := next.Resume(flow.State); got != (Flow{URI: "/page"}) || !errors.Is(err, ErrExpired) || next.MayRetry(s) || !exists {
			t.Errorf("after an hour: got %+v, %v, a retry, or no session", got, err)
		}
		<-time.After(idleLifetime)
		if _, exists := next.Session(); exists {
			t.Error("the session never ends")
		}
	})
}

func FuzzJar(f *testing.F) {
	for _, seed := range []string{"", "a.eyJhIjoxfQ.c", "a.eyJhIjoxfR.c", "a._w.c", "a.b.c.d.e", "aether-01234567-session-e3b0c4-0=.AAAA.; aether-=1"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		forged := newJar(t, "a", text)
		_, exists := forged.Session()
		if _, err := forged.Resume(text); err == nil || exists {
			t.Error("the text counts as a state or a session")
		}
		if forged.Clear(); strings.ContainsAny(strings.Join(forged.Changes(), ""), "\r\n") {
			t.Errorf("the cookies have line breaks: %q", forged.Changes())
		}
		jar, want := newJar(t, "a"), Session{time.UnixMilli(time.Now().UnixMilli()), text, text + "1", text + "2", text + "3"}
		if utf8.ValidString(text) && jar.Save(want) == nil {
			if got, _ := newJar(t, "a", jar.Changes()...).Session(); got != want {
				t.Errorf("saved %+v, and read %+v", want, got)
			}
		}
	})
}
