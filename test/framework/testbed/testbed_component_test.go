//go:build component

package testbed_test

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/quic-go/quic-go"
	"github.com/quic-go/quic-go/http3"

	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/netns"
	"aether.io/aether/test/framework/testbed"
	"aether.io/aether/test/framework/wait"
)

func TestMain(m *testing.M) {
	netns.Main()
	os.Exit(m.Run())
}

func TestRoutesAndEvents(t *testing.T) {
	routes := testbed.Routes()
	for i := range routes {
		routes[i].BackendLink.RoundTrip = time.Millisecond
	}
	bed := testbed.Start(t, testbed.Config{Routes: routes, Serve: serve})
	for _, r := range routes {
		expect(t, r, connect(t, r, bed.Direct(r))(), http.StatusOK)
		expect(t, r, connect(t, r, bed.Through(r))(), statusOf(r))
	}
	for _, source := range []string{"gateway", "mesh-gateway", "client-node", "backend-node"} {
		wait.Until(t, "the access log of "+source, func() bool {
			return slices.ContainsFunc(bed.AccessLog(), func(e testbed.LogEntry) bool { return e.Source == source && e.Status == http.StatusOK })
		})
	}

	plain := slices.DeleteFunc(routes, func(r testbed.Route) bool {
		return r.Backend != testbed.HTTP1 || r.Transport != testbed.Plaintext || r.Policy != testbed.NoPolicy || !r.Path.ParsesHTTP()
	})
	bed.Trigger(testbed.Shutdown)
	bed.Restore()
	for _, e := range []testbed.Event{testbed.ChangeRoute, testbed.ChangeListener, testbed.Drain} {
		open := map[testbed.Route]func() *http.Response{}
		for _, r := range plain {
			open[r] = connect(t, r, bed.Through(r))
			expect(t, r, open[r](), http.StatusOK)
		}
		bed.Trigger(e)
		for r, get := range open {
			wait.Equal(t, fmt.Sprintf("whether %s closes its connection after %s", r, e), e != testbed.ChangeRoute, func() bool { return get().Close })
		}
		bed.Restore()
	}
}

func statusOf(r testbed.Route) int {
	switch {
	case r.Policy != testbed.Deny:
		return http.StatusOK
	case r.Path == testbed.HTTPRoute:
		return http.StatusUnauthorized
	}
	return http.StatusForbidden
}

func expect(t *testing.T, r testbed.Route, resp *http.Response, status int) {
	t.Helper()
	backend := testbed.Protocol(resp.Header.Get("Backend"))
	if resp.StatusCode != status || status == http.StatusOK && backend != r.Backend {
		t.Errorf("%s: status %d from backend %q, want %d", r, resp.StatusCode, backend, status)
	}
}

// serve answers HTTP requests for every protocol, until the socket is closed.
func serve(b testbed.Backend) {
	handler := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.Header().Set("Backend", string(b.Protocol)) })
	s := &http.Server{Handler: handler, Protocols: &http.Protocols{}}
	s.Protocols.SetHTTP1(true)
	s.Protocols.SetUnencryptedHTTP2(true)
	switch {
	case b.Packets != nil:
		go (&http3.Server{Handler: handler, TLSConfig: b.TLS}).Serve(b.Packets)
	case b.TLS != nil:
		go s.Serve(tls.NewListener(b.Listener, b.TLS))
	default:
		go s.Serve(b.Listener)
	}
}

// connect returns a function that sends requests on one connection.
func connect(t *testing.T, r testbed.Route, to testbed.Target) func() *http.Response {
	client := &http.Client{Timeout: time.Minute, Transport: to.Transport(false)}
	if r.Transport == testbed.QUIC {
		socket := must.Get(to.ListenPacket(t.Context()))(t)
		t.Cleanup(func() { _ = socket.Close() })
		client.Transport = &http3.Transport{TLSClientConfig: to.TLS, Dial: func(ctx context.Context, _ string, c *tls.Config, q *quic.Config) (*quic.Conn, error) {
			return quic.Dial(ctx, socket, must.OrPanic(net.ResolveUDPAddr("udp", to.Address)), c, q)
		}}
	}
	t.Cleanup(client.CloseIdleConnections)
	return func() *http.Response {
		resp, err := client.Get(to.URL() + "/shop.Cart/Get")
		if err != nil {
			t.Fatalf("%s: %v", r, err)
		}
		defer resp.Body.Close()
		must.Get(io.Copy(io.Discard, resp.Body))(t)
		return resp
	}
}
