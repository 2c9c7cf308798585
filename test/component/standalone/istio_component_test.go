//go:build component

package standalone_test

import (
	"net/http"
	"os/exec"
	"strings"
	"testing"

	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/programs"
)

func TestConvertedIstioGatewayKeepsOrderAndChecks(t *testing.T) {
	t.Parallel()
	migrate := exec.Command(programs.Path(t, "aetherctl"), "migrate", "--from", "istio", "testdata/istio.yaml")
	migrate.Stderr = t.Output()
	converted := string(must.Get(migrate.Output())(t))
	class, _, _ := strings.Cut(gateway, "---")
	w := start(t, map[string]string{"class.yaml": class, "converted.yaml": converted, "first.yaml": backend(t, "first"), "second.yaml": backend(t, "second")})
	w.waitForResponse("shop.example.com", http.StatusNotFound, "")
	for _, c := range []struct {
		host, path string
		status     int
		backend    string
	}{
		{"shop.example.com", "/api/7", http.StatusOK, "first"},
		{"shop.example.com", "/apis", http.StatusOK, "second"},
		{"other.example.com", "/api/debug", http.StatusOK, "second"},
		{"shop.example.com", "/api/debug", http.StatusForbidden, ""},
		{"SHOP.example.com:1", "/api/x/../%64ebug", http.StatusForbidden, ""},
		{"shop.example.com", "/api/cart", http.StatusOK, "second"},
		{"shop.example.com:1", "/api/cart", http.StatusForbidden, ""},
		{"shop.example.com", "/api?access_token=forged", http.StatusUnauthorized, ""},
		{"office.example.com", "/api", http.StatusForbidden, ""},
	} {
		status, body := w.Get(t.Context(), w.client, port, c.host, c.path)
		if status != c.status || !strings.Contains(body, c.backend) {
			t.Errorf("%s%s: got %d %q, want %d %q", c.host, c.path, status, body, c.status, c.backend)
		}
	}
	for _, c := range []struct {
		path   string
		roles  []string
		status int
	}{
		{"/api/admin", []string{"admin"}, http.StatusOK},
		{"/api/admin", []string{"guest", "admin"}, http.StatusForbidden},
		{"/api/admin", []string{"admin", "admin"}, http.StatusForbidden},
		{"/api/orders", nil, http.StatusOK},
		{"/api/orders", []string{""}, http.StatusOK},
		{"/api/orders", []string{"é", "guest"}, http.StatusOK},
		{"/api/orders", []string{"guest-é"}, http.StatusForbidden},
		{"/api/orders", []string{"guest-\xff"}, http.StatusForbidden},
		{"/api/orders", []string{"staff-\xff"}, http.StatusOK},
	} {
		status, body := w.Get(t.Context(), &http.Client{Transport: withRoles(c.roles), Timeout: w.client.Timeout}, port, "shop.example.com", c.path)
		if status != c.status {
			t.Errorf("%s with the roles %q: got %d %q, want %d", c.path, c.roles, status, body, c.status)
		}
	}
}

// withRoles sends each role in its own line.
type withRoles []string

func (roles withRoles) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	r.Header["X-Role"] = roles
	return http.DefaultTransport.RoundTrip(r)
}
