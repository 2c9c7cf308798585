//go:build component

package protocol_test

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"
)

// quietBackend is silent for the given time, then sends "finished". Depending on the path, the silence
// comes before the response, within an event stream or within a WebSocket.
func quietBackend(t *testing.T, silence time.Duration) int {
	s := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var out io.Writer = w
		switch r.URL.Path {
		case "/events":
			fmt.Fprint(w, "data: started\n\n")
			_ = http.NewResponseController(w).Flush()
		case "/socket":
			c, _, err := http.NewResponseController(w).Hijack()
			if err != nil {
				return
			}
			defer c.Close()
			fmt.Fprint(c, "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n")
			out = c
		}
		select {
		case <-time.After(silence):
			fmt.Fprint(out, "finished")
		case <-t.Context().Done():
		}
	}))
	s.Config.Protocols = new(http.Protocols)
	s.Config.Protocols.SetHTTP1(true)
	s.Config.Protocols.SetUnencryptedHTTP2(true)
	s.Start()
	t.Cleanup(s.Close)
	return s.Listener.Addr().(*net.TCPAddr).Port
}

// startQuiet sends a request to a quietBackend. The result waits for its end and checks it.
func (g *testGateway) startQuiet(t *testing.T, host, path string, silence time.Duration, finishes bool) (check func()) {
	c, r := g.dial(t)
	_ = c.SetDeadline(time.Now().Add(silence + waitTimeout))
	connection := "close"
	if path == "/socket" {
		connection = "Upgrade\r\nUpgrade: websocket"
	}
	fmt.Fprintf(c, "GET %s HTTP/1.1\r\nHost: %s\r\nConnection: %s\r\n\r\n", path, host, connection)
	return func() {
		if all, err := io.ReadAll(r); err != nil || strings.Contains(string(all), "finished") != finishes {
			t.Errorf("%s%s: want finished=%t, got %v\n%s", host, path, finishes, err, all)
		}
	}
}

// testQuietStreams checks which requests survive a silence that exceeds the stream idle timeout.
func testQuietStreams(t *testing.T, clients string, silence time.Duration) {
	backend := quietBackend(t, silence)
	var checks []func()
	for _, scopes := range scopeModes {
		g := shared(t, scopes).newGateway(t, clients, backend)
		routes := routeManifest("GRPCRoute", "grpc", "grpc.example", "{"+toBackend+"}")
		finishes := map[string]bool{"default.example": false, "LONG.example": true, "x.zero.example": true}
		for name, timeouts := range map[string]string{
			"long": "request: 20m", "zero": "request: 0s", "backend": "backendRequest: 20m", "backend-zero": "backendRequest: 0s",
			"longest": "request: 99999h99999h99999h99999h", "short": "request: 0s, backendRequest: 100ms",
		} {
			routes += routeManifest("HTTPRoute", name, fmt.Sprintf(`%s.example, "*.%[1]s.example"`, name), "{timeouts: {"+timeouts+"}, "+toBackend+"}")
			finishes[name+".example"] = name != "short"
		}
		g.put(t, "routes", routes)
		checks = append(checks, g.startQuiet(t, "grpc.example", "/events", silence, true))
		for host, want := range finishes {
			for _, path := range []string{"/response", "/events", "/socket"} {
				checks = append(checks, g.startQuiet(t, host, path, silence, want))
			}
		}
	}
	for _, check := range checks {
		check()
	}
}

func TestRouteTimeoutOverridesStreamIdleTimeout(t *testing.T) {
	t.Parallel()
	testQuietStreams(t, "streamIdleTimeoutSeconds: 1", 5*time.Second)
}

func TestShortRouteTimeoutSparesQuietWebSockets(t *testing.T) {
	t.Parallel()
	const silence = 4 * time.Second
	g := shared(t, "Single").newGateway(t, "", quietBackend(t, silence))
	g.put(t, "routes", routeManifest("HTTPRoute", "short", "a.example", "{timeouts: {request: 2s}, "+toBackend+"}"))
	g.startQuiet(t, "a.example", "/socket", silence, true)()
}

func TestIdleConnectionIsClosed(t *testing.T) {
	t.Parallel()
	_, r := shared(t, "Single").newGateway(t, "idleTimeoutSeconds: 1", startEcho(t).Port).dial(t)
	if _, err := io.ReadAll(r); err != nil {
		t.Errorf("want the proxy to close the connection, got %v", err)
	}
}
