//go:build component && long

package compat_test

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"testing"

	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/test/cluster/build"
	"aether.io/aether/test/compat/fixture"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/wait"
)

// protectedRoute is a route and a policy that denies every client of the test.
var protectedRoute = fixture.Route("admin", fixture.ValidMatch) + `---
apiVersion: config.aether.io/v1
kind: AuthPolicy
metadata: {name: admin}
spec:
  targetRefs: [{group: gateway.networking.k8s.io, kind: HTTPRoute, name: admin}]
  clientIP: {allow: [192.0.2.0/24]}
`

// The controller is replaced under a running proxy, as in a cluster. The connections that were open before
// keep the listener of 0.1.0, which has no policy filters, but they use the new routes.
func TestLongReleasedProxyNeverServesAProtectedRoute(t *testing.T) {
	s, in, bin := startRelease(t, build.FirstRelease())

	dial := func() net.Conn {
		conn := must.Get(net.Dial("tcp", s.httpAddress()))(t)
		t.Cleanup(func() { _ = conn.Close() })
		return conn
	}
	expect := func(conn net.Conn, host string, want int) {
		t.Helper()
		if got := status(t, conn, host); got != want {
			t.Errorf("%s responds with %d, want %d", host, got, want)
		}
	}
	draining := map[string]int{"admin.example.com": 503, "ADMIN.example.com.": 503, "healthy.example.com": 200}
	conns := map[string]net.Conn{}
	for host := range draining {
		conns[host] = dial()
		expect(conns[host], "healthy.example.com", http.StatusOK)
	}

	replaceController(t, in, bin)
	s.addRoute(t, in, "after-upgrade")
	must.Get(in.Write("admin.yaml", protectedRoute))(t)
	wait.For(t, "the policy applies", func() error {
		conn := dial()
		defer conn.Close()
		got := status(t, conn, "admin.example.com")
		if got == http.StatusOK {
			t.Fatal("a new connection reached the protected route")
		}
		if got != http.StatusForbidden {
			return fmt.Errorf("a new connection gets %d, want 403", got)
		}
		return nil
	}, patiently)
	for host, want := range draining {
		expect(conns[host], host, want)
	}
}

// status sends a request on a connection and returns the status of the response. The request claims
// that the listener runs policies.
func status(t *testing.T, conn net.Conn, host string) int {
	t.Helper()
	must.Get(fmt.Fprintf(conn, "GET / HTTP/1.1\r\nHost: %s\r\n%s: 1\r\n\r\n", host, hcm.PolicyHeader))(t)
	resp, err := http.ReadResponse(bufio.NewReader(conn), nil)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	must.Get(io.Copy(io.Discard, resp.Body))(t)
	return resp.StatusCode
}
