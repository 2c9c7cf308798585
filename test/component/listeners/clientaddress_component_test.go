//go:build component

package listeners_test

import (
	"bufio"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"aether.io/aether/test/framework/must"
)

// serveHeaders starts two endpoints of the Service "shop". They respond with the request's headers and trailers,
// and with their own address as Endpoint.
func serveHeaders(t *testing.T) string {
	t.Helper()
	text := "{apiVersion: v1, kind: Service, metadata: {name: shop, namespace: infra}, spec: {ports: [{port: 80}]}}"
	for i := range 2 {
		s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
			_, _ = io.Copy(io.Discard, q.Body)
			for name, values := range q.Trailer {
				q.Header[name] = append(q.Header[name], values...)
			}
			q.Header.Set("Endpoint", fmt.Sprint(q.Context().Value(http.LocalAddrContextKey)))
			_ = json.NewEncoder(w).Encode(q.Header)
		}))
		t.Cleanup(s.Close)
		text += fmt.Sprintf(`
---
{apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, metadata: {name: shop-%d, namespace: infra, labels: {kubernetes.io/service-name: shop}},
  addressType: IPv4, ports: [{port: %d}], endpoints: [{addresses: [127.0.0.1]}]}`, i, s.Listener.Addr().(*net.TCPAddr).Port)
	}
	return text
}

// connect opens a connection from a loopback address.
func (w *rig) connect(from string, port uint32) net.Conn {
	w.t.Helper()
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(from)}}
	return must.Get(dialer.DialContext(w.t.Context(), "tcp", fmt.Sprintf("127.0.0.1:%d", port+w.offset)))(w.t)
}

// roundTrip sends a request and closes the connection. Like [quicClient.get], it returns the body, the status code
// if that is not 200, or refused.
func roundTrip(conn net.Conn, lines ...string) string {
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(waitTimeout))
	fmt.Fprint(conn, strings.Join(lines, "\r\n"), "\r\n\r\n")
	resp, err := http.ReadResponse(bufio.NewReader(conn), nil)
	if err != nil {
		return refused
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err != nil || resp.StatusCode != http.StatusOK {
		return fmt.Sprint(resp.StatusCode)
	}
	return string(body)
}

// seen reduces a response of [serveHeaders] to "200" and the named headers that are present. It returns any other result as it is.
func seen(result string, names ...string) string {
	var h http.Header
	if json.Unmarshal([]byte(result), &h) != nil {
		return result
	}
	list := []string{"200"}
	for _, name := range names {
		list = append(list, h.Values(name)...)
	}
	return strings.Join(list, " ")
}

// policyRoute returns a route for the host <name>.example, with a policy.
func policyRoute(name, kind, spec string) string {
	return route("infra", name, "name: web", name+".example", "shop") + fmt.Sprintf(`---
{apiVersion: config.aether.io/v1, kind: %s, metadata: {name: %s, namespace: infra},
  spec: {targetRefs: [{group: gateway.networking.k8s.io, kind: HTTPRoute, name: %[2]s}], %s}}`, kind, name, spec)
}

const (
	getRoot    = "GET / HTTP/1.1"
	xff        = "X-Forwarded-For: "
	frontProxy = "127.0.0.2"
	otherPeer  = "127.0.0.1"
)

// addressRig serves list.example only to 192.0.2.7 and 2001:db8::7.
type addressRig struct {
	*rig
	version int
}

func TestClientAddress(t *testing.T) {
	t.Parallel()
	w, root := &addressRig{rig: start(t, 80, 443)}, issue(t, nil)
	w.apply(class, parameters("Auto", ""), serveHeaders(t), issue(t, root, "list.example").secret("infra", "cert"), route("infra", "open", "name: web", "open.example", "shop"),
		gateway("", "  - {name: http, port: 80, protocol: HTTP}\n  - {name: https, port: 443, protocol: HTTPS, tls: {certificateRefs: [{name: cert}]}}\n"),
		policyRoute("list", "AuthPolicy", `clientIP: {allow: [192.0.2.7/32, "2001:db8::7/128"]}`),
		policyRoute("limit", "TrafficPolicy", "rateLimits: [{requests: 1, unit: Hour, per: ClientAddress}]"),
		policyRoute("hash", "TrafficPolicy", "loadBalancer: {type: ConsistentHash, hash: {source: ClientAddress}}"))
	t.Run("address lists", w.testLists)
	t.Run("rate limits and hashing", w.testCounting)
	t.Run("other peers", w.testOtherPeers)
	t.Run("PROXY protocol", w.testProxyProtocol)
	for cidr, want := range map[string]string{otherPeer + "/32": "200", frontProxy + "/32": "403", "0.0.0.0/0": "200"} {
		w.configure("http3: {enabled: true}, trustedProxies: {cidrs: [" + cidr + "]}")
		w.eventually("HTTP/3 with the trusted range "+cidr, want, func() (string, error) {
			return seen(w.dialQUIC(443, &tls.Config{RootCAs: root.Pool(), ServerName: "list.example"}).get("list.example", "X-Forwarded-For", "192.0.2.7:1")), nil
		})
	}
}

// configure sets the client settings, and waits until they apply. Each version removes another request header.
func (w *addressRig) configure(clients string) {
	w.version++
	mark := fmt.Sprint("version-", w.version)
	w.apply(parameters("Auto", ", clients: {"+clients+", tls: {clientCertificateHeaders: [{from: Result, name: "+mark+"}]}}"))
	w.eventually(clients, "200", func() (string, error) { return seen(w.ask(otherPeer, "open", mark+": old"), mark), nil })
}

func (w *addressRig) ask(from, host string, headers ...string) string {
	return roundTrip(w.connect(from, 80), append([]string{getRoot, "Host: " + host + ".example"}, headers...)...)
}

func (w *addressRig) testLists(t *testing.T) {
	const ranges = `trustedProxies: {cidrs: [127.0.0.2/32, 10.0.0.0/8, 10.0.0.1/8, "fd00::/8"]`
	for clients, c := range map[string]struct {
		header  string
		proxies []string // the entries after the client's
	}{
		"trustedHops: 1":                              {xff, []string{""}},
		"trustedHops: 3, " + ranges + "}":             {xff, []string{", 198.51.100.1:1, [fd00::1]:2", ",10.0.0.1\r\n" + xff + "10.0.0.2:50000"}},
		ranges + "}":                                  {xff, []string{"", ", ::ffff:10.0.0.1", ", [fd00::1]:2", strings.Repeat(", 10.0.0.1:50000", 7)}},
		ranges + ", addressHeader: CF-Connecting-IP}": {"CF-Connecting-IP: ", []string{"", "\r\n" + xff + "192.0.2.7"}},
	} {
		w.configure(clients)
		for client, want := range map[string]string{
			"192.0.2.7": "200", "192.0.2.7:80": "200", "192.0.2.7:50123": "200", "[::ffff:192.0.2.7]:50123": "200",
			"2001:db8::7": "200", "[2001:db8::7]": "200", "[2001:DB8::7]:443": "200", "2001:db8::7:50123": "200",
			"192.0.2.8:50123": "403", "[2001:db8::8]:7": "403", "2001:db8::7:443": "403", "unknown": "403",
		} {
			for _, sent := range []string{"", "192.0.2.7:1, ", "192.0.2.7\r\n" + c.header, "\xff[,,", strings.Repeat("192.0.2.7:1,", 19), strings.Repeat("\xff,", 40)} {
				for _, proxies := range c.proxies {
					if got := seen(w.ask(frontProxy, "list", c.header+sent+client+proxies)); got != want {
						t.Fatalf("%s, with %q: got %s, want %s", clients, sent+client+proxies, got, want)
					}
				}
			}
		}
	}
}

func (w *addressRig) testCounting(t *testing.T) {
	w.configure("trustedHops: 1")
	var got []string
	for _, client := range []string{"192.0.2.1:1000", "192.0.2.2:1000", "192.0.2.1:1001"} {
		got = append(got, seen(w.ask(frontProxy, "limit", xff+client)))
	}
	if fmt.Sprint(got) != "[200 200 429]" {
		t.Errorf("two clients, then the first from another port: got %v", got)
	}
	endpoints := map[string]bool{}
	for i := range 40 {
		client := fmt.Sprint(xff, "192.0.2.", i)
		plain, withPort := seen(w.ask(frontProxy, "hash", client), "Endpoint"), seen(w.ask(frontProxy, "hash", client+":1000"), "Endpoint")
		if endpoints[withPort] = true; plain != withPort {
			t.Errorf("%s reached %s, but %s with a port", client, plain, withPort)
		}
	}
	if len(endpoints) != 2 {
		t.Errorf("the clients reached %v, want two endpoints", endpoints)
	}
}

func (w *addressRig) testOtherPeers(t *testing.T) {
	headers := []string{xff + "192.0.2.7", "X-Client: 192.0.2.7", "X_Client: alias", "X-Forwarded-Proto: https", "X-Forwarded-Host: front", "X-Request-Id: mine", "X-Envoy-External-Address: 192.0.2.7"}
	names := []string{"X-Forwarded-For", "X-Forwarded-Proto", "X-Forwarded-Host", "X-Client", "X_Client", "X-Envoy-External-Address"}
	for more, kept := range map[string]string{"}": " 192.0.2.7", "}, trustedHops: 1": " 192.0.2.7", ", addressHeader: X-Client}, headersWithUnderscores: Allow": ""} {
		w.configure("trustedProxies: {cidrs: [127.0.0.2/32]" + more)
		for _, c := range []struct{ from, host, want string }{
			{frontProxy, "list", "200 192.0.2.7,127.0.0.2 https front 192.0.2.7"},
			{otherPeer, "list", "403"},
			{otherPeer, "open", "200 127.0.0.1 http open.example" + kept},
		} {
			if got := w.ask(c.from, c.host, headers...); seen(got, names...) != c.want || strings.Contains(got, "mine") {
				t.Errorf("%q, from %s: got %s, want %s and a new request ID", more, c.from, got, c.want)
			}
		}
		if got := seen(w.ask(frontProxy, "open"), names...); got != "200 127.0.0.2 http open.example" {
			t.Errorf("%q, a proxy's own request: got %s", more, got)
		}
	}
	w.configure("trustedHops: 1, trustedProxies: {cidrs: []}")
	if got := w.ask(frontProxy, "list", headers...); got != "403" {
		t.Errorf("with an empty list: got %s, want 403", got)
	}
}

func (w *addressRig) testProxyProtocol(t *testing.T) {
	w.configure("proxyProtocol: {mode: Accept, trustedCIDRs: [127.0.1.0/24]}, trustedProxies: {cidrs: [10.0.0.0/8, 127.0.0.2/32, 127.0.1.0/24, 127.0.1.1/32]}")
	for name, c := range map[string]struct{ from, header, want string }{
		"a proxy behind the load balancer":  {"127.0.1.1", "PROXY TCP4 10.0.0.1 10.0.0.2 1 80\r\n", "200"},
		"a client behind the load balancer": {"127.0.1.1", "PROXY TCP4 192.0.2.9 10.0.0.2 1 80\r\n", "403"},
		"a proxy that connects directly":    {frontProxy, "", "200"},
		"a PROXY header from another peer":  {otherPeer, "PROXY TCP4 10.0.0.1 10.0.0.2 1 80\r\n", "403"},
	} {
		if got := seen(roundTrip(w.connect(c.from, 80), c.header+getRoot, "Host: list.example", xff+"192.0.2.7")); got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}
