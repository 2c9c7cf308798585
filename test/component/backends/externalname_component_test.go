//go:build component

package backends_test

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"

	"aether.io/aether/test/framework/echo"
	"aether.io/aether/test/framework/keypair"
	"aether.io/aether/test/framework/nameserver"
	"aether.io/aether/test/framework/netns"
	"aether.io/aether/test/framework/wait"
)

// The ports are fixed, because the tests have their own network namespace.
const (
	backendPort = 9000
	guardedPort = 9001 // no request or connection must reach it
)

const plainGateway = `apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: plain}
spec:
  gatewayClassName: coxswain
  listeners: [{name: http, protocol: HTTP, port: 8081}]
`

// external returns a Service without ports, and a route for the host <name>.example.com on both Gateways.
func external(name, target string, at int, rule string) string {
	return fmt.Sprintf(`---
apiVersion: v1
kind: Service
metadata: {name: %[1]s}
spec: {type: ExternalName, externalName: %[2]s}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: %[1]s}
spec:
  parentRefs: [{name: web}, {name: plain}]
  hostnames: [%[1]s.example.com]
  rules: [{backendRefs: [{name: %[1]s, port: %[3]d}], %[4]s}]
`, name, target, at, rule)
}

// guarded maps names to local addresses.
var guarded = map[string]string{
	"loopback": "127.0.0.1", "loopback-range": "127.8.9.10", "unspecified": "0.0.0.0", "link-local": "169.254.77.1",
	"loopback6": "::1", "unspecified6": "::", "mapped": "::ffff:127.0.0.1", "link-local6": "fe80::77",
}

// The test listens on every address that its own DNS server returns.
func TestExternalNames(t *testing.T) {
	dns, node := nameserver.Start(t), netns.NodeIP().String()
	netns.AddLocalAddress(t, netip.MustParseAddr(guarded["link-local"]))
	netns.AddLocalAddress(t, netip.MustParseAddr(guarded["link-local6"]))
	connections := countConnections(t, guardedPort)
	ca := keypair.Authority(t, "public", nil)
	certificate := keypair.New(t, &x509.Certificate{DNSNames: []string{"www.example.com"}}, ca).TLS()
	serveEcho(t, echo.Config{Name: "secure", Address: node, Port: 443, TLS: &tls.Config{Certificates: []tls.Certificate{*certificate}, MinVersion: tls.VersionTLS12}})
	serveEcho(t, echo.Config{Name: "four", Address: node, Port: backendPort})
	serveEcho(t, echo.Config{Name: "six", Address: netns.NodeIPv6().String(), Port: backendPort})
	serveEcho(t, echo.Config{Name: "local", Port: backendPort})

	const mirror = "filters: [{type: RequestMirror, requestMirror: {backendRef: {name: loopback, port: 9001}}}]"
	manifests := plainGateway + external("four", "four.test.", backendPort, "") + external("six", "six.test", backendPort, "") +
		external("literal", node, backendPort, "") + external("mirrored", "four.test", backendPort, mirror) +
		external("changing", "changing.test", backendPort, "") + external("short", "short", backendPort, "") +
		external("local-literal", "127.0.0.1", guardedPort, "") + external("retried", "loopback.test", guardedPort, "retry: {codes: [403]}") +
		external("mixed", "mixed.test", guardedPort, "")
	for name, address := range guarded {
		dns.Set(name+".test", address)
		manifests += external(name, name+".test", guardedPort, "")
	}
	for _, name := range []string{"www.example.com", "four.test", "changing.test", "short.svc.test"} {
		dns.Set(name, node)
	}
	dns.Set("six.test", netns.NodeIPv6().String())
	pod := netns.New(t, t.TempDir()) // refuses connections, so that Envoy retries the name's other address
	dns.Set("mixed.test", pod.IP.String(), "127.0.0.1")
	w := startExternal(t, manifests, ca)

	if got := w.awaitExternal(port, "docs.localhost", http.StatusOK); got.Host != "www.example.com" || got.TLS == nil || got.TLS.ServerName != got.Host {
		t.Errorf("the example's backend saw %+v", got)
	}
	for host, want := range map[string]string{"four": "four", "six": "six", "literal": "four", "mirrored": "four", "changing": "four"} {
		if got := w.awaitExternal(port, host+".example.com", http.StatusOK); got.Backend != want || got.Host != host+".example.com" {
			t.Errorf("%s: the backend saw %+v", host, got)
		}
	}
	dns.Set("changing.test", "127.0.0.1")

	// Another Gateway on the same proxy needs its own opt-in.
	w.awaitExternal(otherPort, "four.example.com", http.StatusInternalServerError)
	w.waitForStatus("httproute", "four", "allowExternalNames")

	for _, name := range append(slices.Collect(maps.Keys(guarded)), "local-literal", "retried", "mixed", "mixed", "mixed", "mixed", "changing") {
		w.awaitExternal(port, name+".example.com", http.StatusForbidden)
	}
	w.waitForStatus("httproute", "mirrored", "which only the backendRefs")
	if n := connections.Load(); n > 0 {
		t.Errorf("the proxy opened %d connections to local addresses", n)
	}
	// Search domains do not apply. All other names have been resolved by now.
	w.awaitExternal(port, "short.example.com", http.StatusServiceUnavailable)
}

func serveEcho(t *testing.T, c echo.Config) {
	t.Helper()
	s, err := echo.Start(t.Context(), c)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Close)
}

// countConnections listens on every address of the test's network namespace.
func countConnections(t *testing.T, at int) *atomic.Int64 {
	t.Helper()
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", fmt.Sprintf(":%d", at))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	count := new(atomic.Int64)
	go func() { // returns when l is closed
		for c, err := l.Accept(); err == nil; c, err = l.Accept() {
			count.Add(1)
			_ = c.Close()
		}
	}()
	return count
}

// startExternal runs examples/external-name together with the manifests. ca replaces the system's CA certificates.
func startExternal(t *testing.T, manifests string, ca *keypair.Pair) *rig {
	t.Helper()
	bundle := filepath.Join(t.TempDir(), "ca.pem")
	example, err := os.ReadFile("../../../examples/external-name/manifests.yaml")
	if err := errors.Join(err, os.WriteFile(bundle, ca.CertPEM(), 0o600)); err != nil {
		t.Fatal(err)
	}
	return start(t, map[string]string{"gateways.yaml": string(example), "test.yaml": manifests}, "--controller-flag=--system-ca-file="+bundle)
}

// awaitExternal waits for a response with the status, and returns the request as the backend saw it, if one did.
func (w *rig) awaitExternal(at int, host string, status int) (got echo.Seen) {
	w.t.Helper()
	wait.For(w.t, fmt.Sprintf("%s answers %d", host, status), func() error {
		code, body := w.Get(w.t.Context(), w.client, at, host, "/")
		if json.Unmarshal([]byte(body), &got) == nil && got.Backend == "local" {
			w.t.Fatalf("%s reached a loopback address", host)
		}
		return wait.Expect(code == status, "got %v %v", code, body)
	})
	return got
}
