package authservice

import (
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"aether.io/aether/internal/envoy/auth"
)

func TestShouldLogInAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for name, c := range map[string]struct {
			method, mode       string
			failingFor, issued time.Duration
			want               bool
		}{
			"a page, at first":            {"GET", "navigate", time.Second, 0, false},
			"a page, later":               {"GET", "navigate", time.Minute, time.Hour, true},
			"a form in an outage":         {"POST", "navigate", time.Minute, time.Hour, false},
			"a script in an outage":       {"GET", "cors", time.Minute, time.Hour, false},
			"a script, while others work": {"GET", "cors", time.Minute, time.Second, true},
		} {
			v := visit{login: &login{}, request: &request{Target: auth.Target{Method: c.method}, header: http.Header{"Sec-Fetch-Mode": {c.mode}}}}
			v.lastIssued.Store(time.Now().Add(-c.issued).Unix())
			if got := v.shouldLogInAgain(time.Now().Add(-c.failingFor)); got != c.want {
				t.Errorf("%s: got %t", name, got)
			}
		}
	})
}
