//go:build component

package envoy_test

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/test/framework/wait"
)

// forwarded lists the headers that tell a backend where a request came from.
var forwarded = []string{
	"X-Forwarded-For", "X-Forwarded-Proto", "X-Forwarded-Host", "X-Forwarded-Port", "X-Forwarded-Prefix",
	"X-Forwarded-Client-Cert", "Forwarded", "X-Real-Ip", "X-Aether-Scope", "X-Envoy-External-Address",
	"X-Envoy-Original-Path", "X-Envoy-Decorator-Operation", "X-Envoy-Internal", "X-Envoy-Unheard-Of",
}

func forwardingHeaders(a response) map[string]string {
	got := map[string]string{}
	for _, name := range forwarded {
		if v := a.Seen.Header.Values(name); len(v) > 0 {
			got[name] = strings.Join(v, " / ")
		}
	}
	return got
}

// serveCatchAll starts a listener whose chains route all hosts to one backend, and returns its port. It
// fills in the names, address and port.
func serveCatchAll(t *testing.T, r *rig, l envoy.Listener, chains ...envoy.Chain) uint32 {
	t.Helper()
	port := freePort(t)
	l.Name, l.Address, l.Port = fmt.Sprintf("ns/gw/%d", port), "127.0.0.1", port
	a := backend(t, "a", false)
	r.serve(t, append([]model{envoy.Runtime{}}, cluster(fmt.Sprintf("ns/a/%d", port), envoy.HTTP1, a)...)...)
	ready := fmt.Sprintf("ns/a/%d::127.0.0.1:%d::", port, a.Port)
	wait.Contains(t, ready, func() string { return r.get("/clusters") })
	var models []model
	for i, c := range chains {
		if c.Name == "" {
			c.Name = fmt.Sprintf("%s/%d", l.Name, i)
		}
		models = append(models, scopes(c.Name, c.PerHost, []envoy.VirtualHost{
			{Host: "*", Routes: []envoy.Route{{Name: "ns/any/0/0", Backends: to(fmt.Sprintf("ns/a/%d", port))}}},
		})...)
		l.Chains = append(l.Chains, c)
	}
	r.serve(t, append(models, l)...)
	r.awaitListener(t, port)
	return port
}

func TestForwardingHeadersCannotBeForged(t *testing.T) {
	r := newRig(t)
	forgery := []string{
		"X-Forwarded-For: 6.6.6.6, 7.7.7.7", "X-Forwarded-Proto: https", "X-Forwarded-Host: evil.example", "X-Forwarded-Port: 1",
		"X-Forwarded-Prefix: /evil", "Forwarded: for=6.6.6.6", "X-Real-IP: 6.6.6.6", "X-Forwarded-Client-Cert: URI=spiffe://evil",
		"X-Aether-Scope: other|*", "X-Envoy-External-Address: 6.6.6.6", "X-Envoy-Original-Path: /evil",
		"X-Envoy-Decorator-Operation: evil", "X-Envoy-Internal: true", "X-Envoy-Unheard-Of: evil",
	}
	own := map[string]string{"X-Forwarded-For": "127.0.0.1", "X-Forwarded-Proto": "http", "X-Forwarded-Host": "a.example", "X-Forwarded-Port": "80"}
	for _, perHost := range []bool{false, true} {
		for name, tc := range map[string]struct {
			hops   uint32
			listen envoy.Listener
			send   []string
			want   map[string]string
		}{
			"no trusted hops, no headers":     {want: own},
			"no trusted hops, forged headers": {send: forgery, want: own},
			"a trusted hop sends forwarding headers": {hops: 1, send: append(forgery[8:], forgery[:4]...), want: map[string]string{
				"X-Forwarded-For": "6.6.6.6, 7.7.7.7,127.0.0.1", "X-Forwarded-Proto": "https", "X-Forwarded-Host": "evil.example", "X-Forwarded-Port": "1",
			}},
			"a trusted hop sends no headers": {hops: 1, want: own},
			"forged headers from an untrusted PROXY peer": {
				listen: envoy.Listener{ProxyProtocol: envoy.ProxyProtocol{Mode: envoy.ProxyAccept, Trusted: []string{"192.0.2.0/24"}}}, send: forgery, want: own,
			},
		} {
			t.Run(fmt.Sprintf("%s, per host %v", name, perHost), func(t *testing.T) {
				port := serveCatchAll(t, r, tc.listen, envoy.Chain{Port: 80, TrustedHops: tc.hops, PerHost: perHost})
				a := sendRequest(t, port, append([]string{"GET / HTTP/1.1", "Host: a.example"}, tc.send...)...)
				if diff := cmp.Diff(tc.want, forwardingHeaders(a)); a.Status != 200 || diff != "" {
					t.Errorf("status %d (-want +got):\n%s", a.Status, diff)
				}
			})
		}
	}
}

// proxyV2 returns a PROXY protocol version 2 header with the given IPv4 source address.
func proxyV2(client string) string {
	var b bytes.Buffer
	b.WriteString("\r\n\r\n\x00\r\nQUIT\n\x21\x11\x00\x0c")
	b.Write(net.ParseIP(client).To4())
	b.Write(net.ParseIP("10.9.9.9").To4())
	b.WriteString("\x10\x00\x00\x50")
	return b.String()
}

func TestProxyProtocolModesAndTrustedPeers(t *testing.T) {
	r := newRig(t)
	const v1 = "PROXY TCP4 198.51.100.7 10.9.9.9 4711 80\r\n"
	nobody, us := []string{"192.0.2.0/24"}, []string{"192.0.2.0/24", "127.0.0.0/8"}
	const refused = ""
	for name, tc := range map[string]struct {
		proxied envoy.ProxyProtocol
		header  string
		want    string // X-Forwarded-For
	}{
		"off, no header":                           {envoy.ProxyProtocol{}, "", "127.0.0.1"},
		"off, version 1":                           {envoy.ProxyProtocol{}, v1, refused},
		"off, version 2":                           {envoy.ProxyProtocol{}, proxyV2("198.51.100.8"), refused},
		"accepted, all trusted, no header":         {envoy.ProxyProtocol{Mode: envoy.ProxyAccept}, "", "127.0.0.1"},
		"accepted, all trusted, version 1":         {envoy.ProxyProtocol{Mode: envoy.ProxyAccept}, v1, "198.51.100.7"},
		"accepted, all trusted, version 2":         {envoy.ProxyProtocol{Mode: envoy.ProxyAccept}, proxyV2("198.51.100.8"), "198.51.100.8"},
		"accepted, trusted peer, no header":        {envoy.ProxyProtocol{Mode: envoy.ProxyAccept, Trusted: us}, "", "127.0.0.1"},
		"accepted, trusted peer, version 1":        {envoy.ProxyProtocol{Mode: envoy.ProxyAccept, Trusted: us}, v1, "198.51.100.7"},
		"accepted, trusted peer, version 2":        {envoy.ProxyProtocol{Mode: envoy.ProxyAccept, Trusted: us}, proxyV2("198.51.100.8"), "198.51.100.8"},
		"accepted, untrusted peer, no header":      {envoy.ProxyProtocol{Mode: envoy.ProxyAccept, Trusted: nobody}, "", "127.0.0.1"},
		"accepted, untrusted peer, version 1":      {envoy.ProxyProtocol{Mode: envoy.ProxyAccept, Trusted: nobody}, v1, "127.0.0.1"},
		"accepted, untrusted peer, spoofed source": {envoy.ProxyProtocol{Mode: envoy.ProxyAccept, Trusted: nobody}, proxyV2("192.0.2.1"), "127.0.0.1"},
		"required, all trusted, no header":         {envoy.ProxyProtocol{Mode: envoy.ProxyRequire}, "", refused},
		"required, all trusted, version 1":         {envoy.ProxyProtocol{Mode: envoy.ProxyRequire}, v1, "198.51.100.7"},
		"required, trusted peer, version 2":        {envoy.ProxyProtocol{Mode: envoy.ProxyRequire, Trusted: us}, proxyV2("198.51.100.8"), "198.51.100.8"},
		"required, trusted peer, no header":        {envoy.ProxyProtocol{Mode: envoy.ProxyRequire, Trusted: us}, "", refused},
		"required, untrusted peer, no header":      {envoy.ProxyProtocol{Mode: envoy.ProxyRequire, Trusted: nobody}, "", refused},
		"required, untrusted peer, version 1":      {envoy.ProxyProtocol{Mode: envoy.ProxyRequire, Trusted: nobody}, v1, refused},
		"required, untrusted peer, spoofed source": {envoy.ProxyProtocol{Mode: envoy.ProxyRequire, Trusted: nobody}, proxyV2("192.0.2.1"), refused},
		"required, a header that is cut off":       {envoy.ProxyProtocol{Mode: envoy.ProxyRequire}, "PROXY TCP4 198.51.100.7 4711 80\r\n", refused},
	} {
		t.Run(name, func(t *testing.T) {
			port := serveCatchAll(t, r, envoy.Listener{ProxyProtocol: tc.proxied}, envoy.Chain{Port: 80})
			conn, err := net.Dial("tcp", fmt.Sprintf("127.0.0.1:%d", port))
			if err != nil {
				t.Fatal(err)
			}
			defer conn.Close()
			_ = conn.SetDeadline(time.Now().Add(waitTimeout))
			_, _ = io.WriteString(conn, tc.header+"GET / HTTP/1.1\r\nHost: a.example\r\nConnection: close\r\n\r\n")
			resp, err := http.ReadResponse(bufio.NewReader(conn), nil)
			got := refused
			if err == nil && resp.StatusCode == 200 {
				got = forwardingHeaders(decode(t, resp))["X-Forwarded-For"]
			}
			if got != tc.want {
				t.Errorf("backend got X-Forwarded-For %q, want %q (%v)", got, tc.want, err)
			}
		})
	}
}
