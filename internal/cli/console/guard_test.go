package console

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestGuard(t *testing.T) {
	const local = "127.0.0.1:8800"
	for name, c := range map[string]struct {
		path, host, origin string
		want               int
	}{
		"the token opens a page":           {"/token/routes", local, "", http.StatusOK},
		"a tunnel may change the port":     {"/token/routes", "localhost:9", "http://localhost:9", http.StatusOK},
		"IPv6":                             {"/token/routes", "[::1]:9", "", http.StatusOK},
		"a missing slash is added":         {"/token", local, "", http.StatusSeeOther},
		"no token":                         {"/", local, "", http.StatusForbidden},
		"a page without the token":         {"/routes", local, "", http.StatusForbidden},
		"a longer token":                   {"/tokens/routes", local, "", http.StatusForbidden},
		"a name that resolves to loopback": {"/token/routes", "attacker.example:8800", "", http.StatusForbidden},
		"a name that starts like loopback": {"/token/routes", "127.0.0.1.attacker.example", "", http.StatusForbidden},
		"no host":                          {"/token/routes", "", "", http.StatusForbidden},
		"another site":                     {"/token/routes", local, "https://attacker.example", http.StatusForbidden},
		"another local port":               {"/token/routes", local, "http://127.0.0.1:9", http.StatusForbidden},
		"a sandboxed frame":                {"/token/routes", local, "null", http.StatusForbidden},
	} {
		t.Run(name, func(t *testing.T) {
			h := (&guard{token: "token", ticket: "ticket"}).protect(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { io.WriteString(w, r.URL.Path) }))
			r, w := httptest.NewRequest(http.MethodGet, c.path, http.NoBody), httptest.NewRecorder()
			if r.Host = c.host; c.origin != "" {
				r.Header.Set("Origin", c.origin)
			}
			if h.ServeHTTP(w, r); w.Code != c.want || (w.Body.String() == "/routes") != (c.want == http.StatusOK) {
				t.Errorf("got %d %q, want %d", w.Code, w.Body, c.want)
			}
			if policy := w.Header().Get("Content-Security-Policy"); !strings.HasPrefix(policy, "default-src 'none'") || strings.Contains(policy, "unsafe") {
				t.Errorf("Content-Security-Policy: %s", policy)
			}
		})
	}
}

func TestTheTicketWorksOnce(t *testing.T) {
	h := (&guard{token: "token", ticket: "ticket"}).protect(http.NotFoundHandler())
	for _, want := range []string{"/token/", ""} {
		w := httptest.NewRecorder()
		if h.ServeHTTP(w, httptest.NewRequest(http.MethodGet, "http://localhost/ticket", http.NoBody)); w.Header().Get("Location") != want {
			t.Errorf("got %d to %q, want %q", w.Code, w.Header().Get("Location"), want)
		}
	}
}
