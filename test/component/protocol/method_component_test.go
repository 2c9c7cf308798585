//go:build component

package protocol_test

import (
	"bufio"
	"fmt"
	"net"
	"net/http"
	"strings"
	"testing"

	"aether.io/aether/test/framework/must"
)

func TestMethodsInUpperCaseAreForwarded(t *testing.T) {
	g := shared(t, "Single").newGateway(t, "", serveHTTP(t, func(w http.ResponseWriter, r *http.Request) { w.Header().Set("X-Method", r.Method) }))
	g.put(t, "routes", routeManifest("HTTPRoute", "delete", "", "{matches: [{method: DELETE}], "+redirectFilter+"}"))
	for method, want := range map[string]string{
		"LIST": "200 LIST", "QUERY": "200 QUERY", "VERSION-CONTROL": "200 VERSION-CONTROL", "RPC_IN_DATA": "200 RPC_IN_DATA",
		"DELETE": "302 ", "delete": "400 ", "DELETe": "400 ", "connect": "400 ",
	} {
		for _, h2 := range []bool{false, true} {
			req := must.Get(http.NewRequestWithContext(t.Context(), method, "http://"+g.address(), http.NoBody))(t)
			req.Header.Set("Content-Type", "text/plain") // required for QUERY
			resp := must.Get(plainClient(t, h2).Transport.RoundTrip(req))(t)
			must.NoError(t, resp.Body.Close())
			if got := fmt.Sprint(resp.StatusCode, " ", resp.Header.Get("X-Method")); got != want {
				t.Errorf("%s, HTTP/2 %t: got %q, want %q", method, h2, got, want)
			}
		}
	}
}

func TestUnknownMethodIsNotSentTwice(t *testing.T) {
	b := startRaw(t, func(_ net.Conn, r *bufio.Reader) { _, _ = http.ReadRequest(r) })
	g := shared(t, "Single").newGateway(t, "", b.port)
	resp, _, err := g.roundTrip(t, "CHECKIN / HTTP/1.1\r\nHost: a.example\r\n\r\n")
	must.NoError(t, err)
	if attempts := strings.Count(b.seen(), "CHECKIN /"); resp.StatusCode != http.StatusServiceUnavailable || attempts != 1 {
		t.Errorf("got %s after %d attempts, want 503 after one", resp.Status, attempts)
	}
}
