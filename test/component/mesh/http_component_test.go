//go:build component && linux

package mesh_test

import (
	"context"
	"maps"
	"net"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/health"
	healthv1 "google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/status"

	"aether.io/aether/internal/mesh/plan"
	"aether.io/aether/test/framework/must"
)

func TestRequestsArriveUnchanged(t *testing.T) {
	t.Parallel()
	bothModes(t, func(t *testing.T, r *rig) {
		from, to := r.pod("web", "front"), r.pod("shop", "cart")
		to.serve(t, echoPort)
		cart := r.service("cart", isHTTP, to.endpoint(echoPort))
		r.sync()
		for version, h2 := range versions {
			c := from.client(t, h2)
			const path = "/a/../b//c%2Fd%2e?x=1"
			got := c.get(cart.address+path, "user-agent", "test", "snake_case", "kept")
			if got.Protocol != version || got.Path != path || got.Host != cart.address || got.caller() != from.identity {
				t.Errorf("%s: the application received %+v", version, got.Seen)
			}
			if diff := cmp.Diff([]string{"snake_case", "user-agent", "x-forwarded-client-cert"}, slices.Sorted(maps.Keys(got.Headers))); diff != "" {
				t.Errorf("%s: request headers (-want +got):\n%s", version, diff)
			}
			if diff := cmp.Diff([]string{"Content-Length", "Content-Type", "Date", "Echo-Backend"}, slices.Sorted(maps.Keys(got.header))); diff != "" {
				t.Errorf("%s: response headers (-want +got):\n%s", version, diff)
			}

			own := map[string]string{
				"x-forwarded-for": "192.0.2.1", "x-forwarded-proto": "https", "x-request-id": "17", "large": strings.Repeat("x", 200<<10),
				"traceparent": "00-" + traceID + "-" + parentID + "-01",
			}
			for name, value := range own {
				if got := c.get(cart.address, name, value).Headers[name]; !slices.Equal(got, []string{value}) {
					t.Errorf("%s: the application received %s: %.100q", version, name, got)
				}
			}
			got = c.expect(http.StatusOK, "PROPFIND", cart.address, strings.Repeat("x", 4<<20), "echo-header", "large: "+own["large"])
			if got.BodyBytes != 4<<20 || got.header.Get("large") != own["large"] {
				t.Errorf("%s: a body of %d bytes, and a response header of %d", version, got.BodyBytes, len(got.header.Get("large")))
			}
		}
	})
}

func TestHTTP1KeepsItsDetails(t *testing.T) {
	t.Parallel()
	r := newRig(t, plan.Config{})
	from, to := r.pod("web", "front"), r.pod("shop", "cart")
	to.serve(t, echoPort)
	listener := to.Listen(t, ":9000")
	cart, raw := r.service("cart", isHTTP, to.endpoint(echoPort)), r.service("raw", isHTTP, to.endpoint(9000))
	r.sync()

	old := from.dial(t, cart.address)
	old.send("GET /old HTTP/1.0\r\n\r\n")
	if got := old.response(); got.Path != "/old" {
		t.Errorf("HTTP/1.0: status %d, body %s", got.status, got.body)
	}

	c := from.dial(t, raw.address)
	c.send("POST / HTTP/1.1\r\nHost: raw\r\nSOAPAction: a\r\nExpect: 100-continue\r\nTransfer-Encoding: chunked\r\n\r\n")
	app := accept(t, listener)
	if head := app.head(); !strings.Contains(head, "SOAPAction: a") || !strings.Contains(head, "Expect: 100-continue") {
		t.Errorf("the application received:\n%s", head)
	}
	app.send("HTTP/1.1 100 Continue\r\n\r\n")
	if head := c.head(); !strings.HasPrefix(head, "HTTP/1.1 100 ") {
		t.Fatalf("the client received:\n%s", head)
	}
	c.send("2\r\nhi\r\n0\r\nchecksum: 1\r\nx-forwarded-client-cert: forged\r\n\r\n")
	app.receive("2\r\nhi\r\n0\r\nchecksum: 1\r\n\r\n")
	app.send("HTTP/1.1 200 Fine\r\nETag: b\r\nTransfer-Encoding: chunked\r\n\r\n0\r\nchecksum: 2\r\n\r\n")
	if head := c.head(); !strings.HasPrefix(head, "HTTP/1.1 200 Fine") || !strings.Contains(head, "ETag: b") {
		t.Errorf("the client received:\n%s", head)
	}
	c.receive("0\r\nchecksum: 2\r\n\r\n")
}

func TestUpgrades(t *testing.T) {
	t.Parallel()
	bothModes(t, func(t *testing.T, r *rig) {
		from, to := r.pod("web", "front"), r.pod("shop", "cart")
		to.serve(t, echoPort)
		listener := to.Listen(t, ":9000")
		cart, raw := r.service("cart", isHTTP, to.endpoint(echoPort)), r.service("raw", isHTTP, to.endpoint(9000))
		r.sync()
		upgrade := func(protocol string) string { return "Connection: Upgrade\r\nUpgrade: " + protocol + "\r\n\r\n" }
		const request = "GET / HTTP/1.1\r\nHost: cart\r\n"

		for _, protocol := range []string{"websocket", "SPDY/3.1"} {
			c := from.dial(t, raw.address)
			c.send(request + upgrade(protocol))
			app := accept(t, listener)
			if head := app.head(); !strings.Contains(head, "Upgrade: "+protocol) || strings.Contains(head, "aether-") {
				t.Errorf("the application received:\n%s", head)
			}
			app.send("HTTP/1.1 101 Switching Protocols\r\n" + upgrade(protocol) + "first")
			if head := c.head(); !strings.Contains(head, " 101 ") || !strings.Contains(head, "Upgrade: "+protocol) {
				t.Fatalf("the client received:\n%s", head)
			}
			c.receive("first")
			c.send("second")
			app.receive("second")
		}

		for _, protocol := range []string{"h2c", "TLS/1.2", "unknown"} {
			c := from.dial(t, cart.address)
			c.send(request + upgrade(protocol))
			if got := c.response(); got.Backend != "cart" {
				t.Errorf("an upgrade to %s that the application ignores: status %d, body %q", protocol, got.status, got.body)
			}
		}

		for _, protocol := range []string{"h2", "H2C", "HTTP/2.0", "tls", "TLS/1.2"} {
			c := from.dial(t, raw.address)
			c.send(request + upgrade(protocol))
			app := accept(t, listener)
			if head := app.head(); strings.Contains(strings.ToLower(head), "upgrade:") {
				t.Errorf("the application received an upgrade to %s:\n%s", protocol, head)
			}
			app.send("HTTP/1.1 200 OK\r\nContent-Length: 0\r\nConnection: close\r\n\r\n")
			c.response()
		}

		// The application must not read the bytes after a declined upgrade as another request.
		c := from.dial(t, raw.address)
		c.send(request + upgrade("unknown") + request + "x-forwarded-client-cert: forged\r\n\r\n")
		app := accept(t, listener)
		app.head()
		app.send("HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n")
		app.ends()
	})
}

func TestGRPC(t *testing.T) {
	t.Parallel()
	r := newRig(t, plan.Config{})
	from, to := r.pod("web", "front"), r.pod("shop", "cart")
	server, state := grpc.NewServer(), health.NewServer()
	healthv1.RegisterHealthServer(server, state)
	listener := to.Listen(t, ":7070")
	go func() { _ = server.Serve(listener) }() // ends with Stop
	defer server.Stop()
	// The second endpoint does not listen, so some calls are retried.
	cart := r.service("cart", isHTTP, to.endpoint(7070), r.pod("shop", "stopped").endpoint(7070))
	r.sync()

	for _, address := range []string{cart.address, to.address(7070)} {
		conn, err := grpc.NewClient("passthrough:///"+address, grpc.WithTransportCredentials(insecure.NewCredentials()),
			grpc.WithContextDialer(func(ctx context.Context, address string) (net.Conn, error) {
				return from.DialContext(ctx, "tcp", address)
			}))
		must.NoError(r.t, err)
		t.Cleanup(func() { _ = conn.Close() })
		c := healthv1.NewHealthClient(conn)
		for range 20 {
			if _, err := c.Check(t.Context(), &healthv1.HealthCheckRequest{Service: "other"}); status.Code(err) != codes.NotFound {
				t.Fatalf("%s: got %v, want the application's NotFound", address, err)
			}
		}
		state.SetServingStatus("", healthv1.HealthCheckResponse_SERVING)
		watch, err := c.Watch(t.Context(), &healthv1.HealthCheckRequest{})
		must.NoError(r.t, err)
		for _, want := range []healthv1.HealthCheckResponse_ServingStatus{healthv1.HealthCheckResponse_SERVING, healthv1.HealthCheckResponse_NOT_SERVING} {
			if got, err := watch.Recv(); got.GetStatus() != want {
				t.Fatalf("%s: the stream returned %v and %v, want %v", address, got, err, want)
			}
			state.SetServingStatus("", healthv1.HealthCheckResponse_NOT_SERVING)
		}
	}
}
