//go:build component

package ingress_test

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"

	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"

	"aether.io/aether/test/framework/echo"
	"aether.io/aether/test/framework/must"
)

// upgradeHTTP1 returns the status of an upgrade, and the protocol that the backend has accepted.
func upgradeHTTP1(t *testing.T, port int, host, protocol string) string {
	t.Helper()
	got := sendRaw(t, port, "GET / HTTP/1.1\r\nHost: "+host+"\r\nConnection: Upgrade\r\nUpgrade: "+protocol+"\r\nX-Envoy-Aether-Upgrade: forged\r\n\r\n")
	return strings.TrimSpace(fmt.Sprint(got.status, " ", got.header.Get("Upgrade")))
}

// upgradeHTTP2 returns the status of an extended CONNECT (RFC 8441).
func upgradeHTTP2(t *testing.T, port int, host, protocol string) string {
	t.Helper()
	c := dialRaw(t, port)
	defer c.Close()
	var block bytes.Buffer
	encoder, framer := hpack.NewEncoder(&block), http2.NewFramer(c, c)
	framer.ReadMetaHeaders = hpack.NewDecoder(4096, nil)
	for pair := range slices.Chunk([]string{":method", "CONNECT", ":protocol", protocol, ":scheme", "http", ":authority", host, ":path", "/"}, 2) {
		must.NoError(t, encoder.WriteField(hpack.HeaderField{Name: pair[0], Value: pair[1]}))
	}
	fmt.Fprint(c, http2.ClientPreface)
	must.NoError(t, framer.WriteSettings())
	must.NoError(t, framer.WriteHeaders(http2.HeadersFrameParam{StreamID: 1, BlockFragment: block.Bytes(), EndHeaders: true}))
	// Read until the response or the connection's deadline.
	for {
		frame := must.Get(framer.ReadFrame())(t)
		if headers, is := frame.(*http2.MetaHeadersFrame); is {
			return headers.PseudoValue("status")
		}
	}
}

func anyUpgrade(t *testing.T, r *rig) {
	raw, port := to("/", "raw"), r.offset+80
	r.apply(t, r.rawService(t), httpRoute("tunnel", "tunnel.test", "/", "raw"), ingress{name: "wild", host: "*.wild.test", paths: raw}.String(),
		ingress{name: "raw", paths: raw, annotations: values{"configuration-snippet": "if ($http_upgrade = secret) { return 410; }"}}.String(),
		ingress{name: "office", paths: raw, annotations: values{"whitelist-source-range": "10.0.0.0/8"}}.String())
	r.configure(t, "")
	got := upgradeHTTP1(t, port, "tunnel.test", "derp")
	if got != "200" {
		t.Errorf("by default: got %q, want a plain response", got)
	}
	for _, scopes := range []string{"PerHost", "Single"} {
		r.configure(t, "routeScopes: "+scopes+", clients: {allowAnyUpgrade: true, upgrades: [my-tls]}")
		for _, c := range []struct{ host, protocol, http1, http2 string }{
			{"raw.test", "SPDY/3.1", "101 SPDY/3.1", "200"},
			{"raw.test", "websocket", "101 websocket", "200"},
			{"raw.test", "My-TLS", "101 My-TLS", "200"},
			{"raw.test", "secret", "410", "410"},
			{"RAW.test.:80", "derp", "101 derp", "200"},
			{"a.wild.test", "derp", "101 derp", "200"},
			{"tunnel.test", "derp", "101 derp", "200"},
			{"unknown.test", "derp", "404", "404"},
			{"office.test", "derp", "403", "403"},
			{"raw.test", "h2c", "200", "403"},
			{"raw.test", "TLS/1.2", "200", "403"},
			{"raw.test", "CONNECT", "200", "403"},
			{"raw.test", "derp, H2C", "101 derp", "403"},
			{"raw.test", "h2c-14", "403", "403"},
		} {
			got := []string{upgradeHTTP1(t, port, c.host, c.protocol), upgradeHTTP2(t, port, c.host, c.protocol)}
			if want := []string{c.http1, c.http2}; !slices.Equal(got, want) {
				t.Errorf("%s, %q to %s: got %q in HTTP/1.1 and HTTP/2, want %q", scopes, c.protocol, c.host, got, want)
			}
		}
	}
	for protocol, want := range (values{"secret": "410", "h2c-14": "403"}) {
		r.expect(t, request{url: "http://raw.test/", headers: values{"connection": "upgrade", "upgrade": protocol}}, want)
	}
	r.apply(t, annotated("cleared", values{"configuration-snippet": "more_clear_input_headers Upgrade;"}))
	r.expectCause(t, "cleared", "the header Upgrade is not changed")
}

// Upgrades are exempt from body limits, so a backend that declines one must get nothing after the headers.
func declinedUpgrade(t *testing.T, r *rig) {
	r.configureKeys(t, nil)
	received := make(chan int64, 1)
	decline := func(out http.ResponseWriter, _ *http.Request) {
		c, in, err := http.NewResponseController(out).Hijack()
		if err != nil {
			return
		}
		defer c.Close()
		fmt.Fprint(c, "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nno")
		n, _ := io.Copy(io.Discard, in)
		received <- n
	}
	r.apply(t, r.service(t, echo.Config{Name: "declines", Handler: http.HandlerFunc(decline)}),
		ingress{name: "small", paths: []path{{text: "/", service: "declines"}}, annotations: values{"proxy-body-size": "1k"}}.String())
	post := func(headers string) response {
		return sendRaw(t, r.offset+80, "POST / HTTP/1.1\r\nHost: small.test\r\nContent-Length: 4096\r\n"+headers+"\r\n\r\n"+strings.Repeat("x", 4096))
	}
	got := post("Connection: upgrade\r\nUpgrade: derp")
	if got.body != "no" {
		t.Fatalf("got %d %q, want the backend's response", got.status, got.body)
	}
	n := <-received
	if n != 0 {
		t.Errorf("the backend got %d bytes of the body", n)
	}
	for _, headers := range []string{"Upgrade: derp", "Connection: upgrade", "Connection: upgrade\r\nUpgrade: h2c", "Connection: upgrade\r\nUpgrade:"} {
		got = post(headers)
		if got.status != http.StatusRequestEntityTooLarge {
			t.Errorf("%q: got %d, want 413", headers, got.status)
		}
	}
}
