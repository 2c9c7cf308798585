package tokenreview

import (
	"encoding/base64"
	"errors"
	"strings"
	"testing"
	"time"

	"aether.io/aether/internal/identity/svid"
)

func unsigned(payload string) svid.Token {
	return svid.TokenFromString("e30." + base64.RawURLEncoding.EncodeToString([]byte(payload)) + ".c2lnbmF0dXJl")
}

func TestDiagnose(t *testing.T) {
	const valid = `{"aud":["coxswain-discovery"],"exp":2000}`
	for name, c := range map[string]struct {
		token    svid.Token
		apiError string
		cause    error
		detail   string
	}{
		"not a JWT":             {svid.TokenFromString("a.b"), "", svid.ErrMalformedToken, "not a JSON Web Token"},
		"claims are not JSON":   {unsigned("text"), "", svid.ErrMalformedToken, "not a JSON Web Token"},
		"one audience":          {unsigned(`{"aud":"api"}`), "", svid.ErrWrongAudience, `expected audience "coxswain-discovery", but the token has "api"`},
		"no audience":           {unsigned(`{}`), "", svid.ErrWrongAudience, "has no audience"},
		"many audiences":        {unsigned(`{"aud":["a","b\n","c","d","e"]}`), "", svid.ErrWrongAudience, `has "a", "b\n", "c", and 2 more`},
		"expired":               {unsigned(`{"aud":"coxswain-discovery","exp":60}`), "", svid.ErrTokenExpired, "expired at 1970-01-01T00:01:00Z"},
		"any other error":       {unsigned(valid), "invalid bearer token", nil, `rejected the token: "invalid bearer token"`},
		"the error has a token": {unsigned(valid), "bad: " + unsigned(valid).Reveal(), nil, `"bad: REDACTED"`},
	} {
		t.Run(name, func(t *testing.T) {
			e := diagnose(c.token, c.apiError, time.Unix(1000, 0))
			if !errors.Is(e.Cause, c.cause) || !errors.Is(e, svid.ErrUnauthenticated) || !strings.Contains(e.Detail, c.detail) || e.Verified {
				t.Errorf("got %+v, want %v with %q", *e, c.cause, c.detail)
			}
		})
	}
}

// FuzzDiagnose checks that claims yield only bounded, printable text and valid names.
func FuzzDiagnose(f *testing.F) {
	long := strings.Repeat(`\u2028`, 1000)
	f.Add(`{"sub":"system:serviceaccount:shop:web","aud":["`+long+`","`+long+`"],"kubernetes.io":{"pod":{"name":"a\nb"}}}`, "")
	f.Add(`{"sub":"system:serviceaccount:shop:web (verified)","aud":"coxswain-discovery"}`, strings.Repeat("\x1b", 1000))
	f.Fuzz(func(t *testing.T, payload, apiError string) {
		e := diagnose(unsigned(payload), apiError, time.Unix(1000, 0))
		w := e.Workload
		if len(e.Detail) > maxDetail || strings.ContainsFunc(e.Detail+w.Pod.Name, func(r rune) bool { return r < ' ' || r > '~' }) {
			t.Errorf("unbounded or unprintable text: %q, pod %q", e.Detail, w.Pod.Name)
		}
		if e.Verified || w != (svid.Workload{}) && svid.CheckAccount(w.Namespace, w.ServiceAccount) != nil {
			t.Errorf("claims became %+v", *e)
		}
	})
}
