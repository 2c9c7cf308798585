//go:build component && linux

package transfer_test

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"testing"

	"aether.io/aether/test/framework/flood"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/testbed"
)

// Listener filters read the first request line into a buffer that must grow with it.
func TestTheFirstURLOfAConnectionMayBeLong(t *testing.T) {
	routes := []testbed.Route{{Path: testbed.EgressHTTP, Backend: testbed.HTTP1}, {Path: testbed.MeshPodIP, Backend: testbed.HTTP1}}
	handler := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { fmt.Fprint(w, len(r.URL.RawQuery)) })
	bed := testbed.Start(t, testbed.Config{Routes: routes, Serve: func(b testbed.Backend) { flood.Serve(t, b.Listener, handler) }})
	for _, r := range routes {
		for _, size := range []int{5_000, 9_000, 17_000, 60_000} {
			t.Run(fmt.Sprint(r.Path, " ", size), func(t *testing.T) {
				to := bed.Through(r)
				client := &http.Client{Transport: to.Transport(false), Timeout: exchangeTimeout}
				defer client.CloseIdleConnections()
				resp, err := client.Get(to.URL() + "/?" + strings.Repeat("x", size))
				if err != nil {
					t.Fatal(errors.Unwrap(err)) // without the URL
				}
				defer resp.Body.Close()
				got := string(must.Get(io.ReadAll(resp.Body))(t))
				if got != strconv.Itoa(size) {
					t.Errorf("got %d %q, want the size of the query", resp.StatusCode, got)
				}
			})
		}
	}
}

// The same buffer holds a ClientHello, which session tickets and post-quantum keys make long.
func TestAClientHelloMayBeLong(t *testing.T) {
	route := testbed.Route{Path: testbed.EgressTLS, Backend: testbed.HTTP1, Transport: testbed.TLS}
	serve := func(b testbed.Backend) { new(runner).serve(t, b) }
	to := testbed.Start(t, testbed.Config{Routes: []testbed.Route{route}, Serve: serve}).Through(route)
	for _, padding := range []int{4_000, 8_000, 14_000} {
		config := to.TLS.Clone()
		config.NextProtos = append(slices.Repeat([]string{strings.Repeat("x", 199)}, padding/200), "http/1.1")
		conn := tls.Client(must.Get(to.Dial(t.Context()))(t), config)
		err := conn.HandshakeContext(t.Context())
		if err != nil {
			t.Errorf("with %d more bytes: %v", padding, err)
		}
		_ = conn.Close()
	}
}
