//go:build component && linux

package mesh_test

import (
	"net/http"
	"slices"
	"testing"

	"aether.io/aether/internal/mesh/plan"
	"aether.io/aether/test/framework/echo"
)

// The client claims the only address that the proxy's configuration lists as internal. Nothing connects to it.
func TestClientCannotControlEnvoy(t *testing.T) {
	t.Parallel()
	const claimed = "255.255.255.255"
	r := newRig(t, plan.Config{})
	from, to := r.pod("web", "front"), r.pod("shop", "cart")
	server := to.serve(t, echoPort)
	cart := r.service("cart", isHTTP, to.endpoint(echoPort))
	r.sync()
	for version, h2 := range versions {
		id := "control " + version
		from.client(t, h2).expect(http.StatusInternalServerError, http.MethodPost, cart.address, "x",
			echo.IDHeader, id, "echo-status", "500", "x-forwarded-for", claimed, "x-envoy-own", "kept",
			"x-envoy-retry-on", "5xx", "x-envoy-max-retries", "3", "x-envoy-upstream-alt-stat-name", "chosen")
		seen := server.Requests(id)
		if len(seen) != 1 {
			t.Fatalf("%s: the application received the request %d times", version, len(seen))
		}
		got := seen[0].Headers
		if !slices.Equal(got["x-forwarded-for"], []string{claimed}) || !slices.Equal(got["x-envoy-own"], []string{"kept"}) ||
			got["x-envoy-internal"] != nil || got["x-envoy-upstream-alt-stat-name"] != nil {
			t.Errorf("%s: the application received %v", version, got)
		}
	}
}
