//go:build component && linux

package mesh_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"testing"
	"time"

	"aether.io/aether/internal/mesh/plan"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/wait"
)

func TestClientsOfARecreatedServiceReconnect(t *testing.T) {
	t.Parallel()
	r := newRig(t, plan.Config{ClientAge: time.Second})
	from, to := r.pod("web", "front"), r.pod("shop", "cart")
	to.serve(t, echoPort)
	cart, other := r.service("cart", isHTTP, to.endpoint(echoPort)), r.service("other", isHTTP, to.endpoint(echoPort))
	r.sync()
	stop := from.load(t, http.MethodPost, other.address)

	errRedial := errors.New("the client dials again")
	var clients []client
	for _, h2 := range versions {
		c := from.client(t, h2)
		first := make(chan struct{}, 1)
		c.DialContext = func(ctx context.Context, network, address string) (net.Conn, error) {
			select {
			case first <- struct{}{}:
				return from.DialContext(ctx, network, address)
			default:
				return nil, errRedial
			}
		}
		c.get(cart.address)
		clients = append(clients, c)
	}
	recreated := r.service("cart", isHTTP, to.endpoint(echoPort))
	r.sync()
	for _, c := range clients {
		wait.For(t, "the connection is closed", func() error {
			if got, err := c.try(http.MethodGet, cart.address, ""); !errors.Is(err, errRedial) {
				return fmt.Errorf("the client keeps its connection: status %d, error %w", got.status, err)
			}
			return nil
		})
	}
	from.client(t, false).reaches(recreated.address, "cart")
	if err := stop(); err != nil {
		t.Errorf("a request to another Service failed: %v", err)
	}
}

func TestTheAgeOfAConnectionCutsNoStream(t *testing.T) {
	t.Parallel()
	r := newRig(t, plan.Config{ClientAge: time.Second})
	from, to := r.pod("web", "front"), r.pod("shop", "cart")
	to.serve(t, echoPort)
	raw, h2 := to.Listen(t, ":3000"), to.Listen(t, ":3001")
	cart := r.service("cart", isHTTP, to.endpoint(echoPort))
	chat, watch := r.service("chat", isHTTP, to.endpoint(3000)), r.service("watch", isHTTP, to.endpoint(3001))
	r.sync()

	aged := make(chan struct{})
	server := &http.Server{Protocols: &http.Protocols{}, ReadHeaderTimeout: deadline}
	server.Protocols.SetUnencryptedHTTP2(true)
	server.Handler = http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		_ = http.NewResponseController(w).Flush()
		select {
		case <-aged:
			_, _ = io.WriteString(w, "still open")
		case <-req.Context().Done():
		}
	})
	go func() { _ = server.Serve(h2) }()
	t.Cleanup(func() { _ = server.Close() })
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+watch.address, http.NoBody)
	must.NoError(r.t, err)
	resp, err := from.client(t, true).RoundTrip(req)
	must.NoError(r.t, err)
	defer resp.Body.Close()

	const upgrade = "Connection: Upgrade\r\nUpgrade: websocket\r\n\r\n"
	socket := from.dial(t, chat.address)
	socket.send("GET / HTTP/1.1\r\nHost: chat\r\n" + upgrade)
	app := accept(t, raw)
	app.head()
	app.send("HTTP/1.1 101 Switching Protocols\r\n" + upgrade)
	socket.head()

	const request = "GET / HTTP/1.1\r\nHost: cart\r\n\r\n"
	idle := from.dial(t, cart.address)
	idle.send(request)
	idle.response()

	// Envoy closes an HTTP/2 connection without streams at the end of its drain. The others are older.
	last := from.dial(t, cart.address)
	last.send("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\x00\x00\x00\x04\x00\x00\x00\x00\x00")
	_, err = io.ReadAll(last.in)
	must.NoError(r.t, err)

	close(aged)
	if got, err := read(resp); err != nil || got.body != "still open" {
		t.Errorf("the HTTP/2 stream: body %q, error %v", got.body, err)
	}
	socket.send("still open")
	app.receive("still open")
	idle.send(request)
	if got := idle.response(); got.Backend != "cart" || !got.closing {
		t.Errorf("the idle HTTP/1 connection: status %d, closing %t", got.status, got.closing)
	}
}
