//go:build component && linux

// Package externalname_test runs Aether in front of ExternalName Services. The test has its own network
// namespace and DNS server, and it listens on every address that a name resolves to.
package externalname_test

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"aether.io/aether/test/framework/echo"
	"aether.io/aether/test/framework/instance"
	"aether.io/aether/test/framework/keypair"
	"aether.io/aether/test/framework/netns"
)

const (
	allowing, plain = 8080, 8081 // the listeners of the Gateways with and without the opt-in
	backendPort     = 9000
	guardedPort     = 9001 // no request or connection must reach it
	waitTimeout     = 30 * time.Second
)

var binaries string

func TestMain(m *testing.M) {
	netns.Main()
	os.Exit(instance.WithPrograms(os.Getenv("AETHER_ENVOY"), func(programs string) int {
		binaries = programs
		return m.Run()
	}))
}

const plainGateway = `apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: plain}
spec:
  gatewayClassName: coxswain
  listeners: [{name: http, protocol: HTTP, port: 8081}]
`

// external returns a Service without ports, and a route for the host <name>.example.com on both Gateways.
func external(name, target string, port int, rule string) string {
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
`, name, target, port, rule)
}

// guarded maps names to local addresses.
var guarded = map[string]string{
	"loopback": "127.0.0.1", "loopback-range": "127.8.9.10", "unspecified": "0.0.0.0", "link-local": "169.254.77.1",
	"loopback6": "::1", "unspecified6": "::", "mapped": "::ffff:127.0.0.1", "link-local6": "fe80::77",
}

func TestExternalNames(t *testing.T) {
	dns, node := startDNS(t), netns.NodeIP().String()
	netns.AddLocalAddress(t, netip.MustParseAddr(guarded["link-local"]))
	netns.AddLocalAddress(t, netip.MustParseAddr(guarded["link-local6"]))
	connections := countConnections(t, guardedPort)
	ca := keypair.Authority(t, "public", nil)
	certificate := keypair.New(t, &x509.Certificate{DNSNames: []string{"www.example.com"}}, ca).TLS()
	serve(t, echo.Config{Name: "secure", Address: node, Port: 443, TLS: &tls.Config{Certificates: []tls.Certificate{*certificate}, MinVersion: tls.VersionTLS12}})
	serve(t, echo.Config{Name: "four", Address: node, Port: backendPort})
	serve(t, echo.Config{Name: "six", Address: netns.NodeIPv6().String(), Port: backendPort})
	serve(t, echo.Config{Name: "local", Port: backendPort})

	const mirror = "filters: [{type: RequestMirror, requestMirror: {backendRef: {name: loopback, port: 9001}}}]"
	manifests := plainGateway + external("four", "four.test.", backendPort, "") + external("six", "six.test", backendPort, "") +
		external("literal", node, backendPort, "") + external("mirrored", "four.test", backendPort, mirror) +
		external("changing", "changing.test", backendPort, "") + external("short", "short", backendPort, "") +
		external("local-literal", "127.0.0.1", guardedPort, "") + external("retried", "loopback.test", guardedPort, "retry: {codes: [403]}") +
		external("mixed", "mixed.test", guardedPort, "")
	for name, address := range guarded {
		dns.set(name+".test", address)
		manifests += external(name, name+".test", guardedPort, "")
	}
	for _, name := range []string{"www.example.com", "four.test", "changing.test", "short.svc.test"} {
		dns.set(name, node)
	}
	dns.set("six.test", netns.NodeIPv6().String())
	pod := netns.New(t, t.TempDir()) // refuses connections, so that Envoy retries the name's other address
	dns.set("mixed.test", pod.IP.String(), "127.0.0.1")
	g := start(t, manifests, ca)

	t.Run("the example verifies the backend's certificate", func(t *testing.T) {
		if got := g.await(t, allowing, "docs.localhost", http.StatusOK); got.Host != "www.example.com" || got.TLS == nil || got.TLS.ServerName != got.Host {
			t.Errorf("the backend saw %+v", got)
		}
	})
	t.Run("names and addresses are reached", func(t *testing.T) {
		for host, want := range map[string]string{"four": "four", "six": "six", "literal": "four", "mirrored": "four", "changing": "four"} {
			if got := g.await(t, allowing, host+".example.com", http.StatusOK); got.Backend != want || got.Host != host+".example.com" {
				t.Errorf("%s: the backend saw %+v", host, got)
			}
		}
	})
	dns.set("changing.test", "127.0.0.1")
	t.Run("another Gateway on the same proxy needs its own opt-in", func(t *testing.T) {
		g.await(t, plain, "four.example.com", http.StatusInternalServerError)
		g.awaitStatus(t, "four", "allowExternalNames")
	})
	t.Run("local addresses are refused", func(t *testing.T) {
		for name := range guarded {
			g.await(t, allowing, name+".example.com", http.StatusForbidden)
		}
		for _, name := range []string{"local-literal", "retried", "mixed", "mixed", "mixed", "mixed", "changing"} {
			g.await(t, allowing, name+".example.com", http.StatusForbidden)
		}
		g.awaitStatus(t, "mirrored", "which only the backendRefs")
		if n := connections.Load(); n > 0 {
			t.Errorf("the proxy opened %d connections to local addresses", n)
		}
	})
	t.Run("search domains do not apply", func(t *testing.T) { // all other names have been resolved by now
		g.await(t, allowing, "short.example.com", http.StatusServiceUnavailable)
	})
}

func serve(t *testing.T, c echo.Config) {
	t.Helper()
	s, err := echo.Start(t.Context(), c)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Close)
}

// countConnections listens on every address of the test's network namespace.
func countConnections(t *testing.T, port int) *atomic.Int64 {
	t.Helper()
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", fmt.Sprintf(":%d", port))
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

type gateway struct{ *instance.Instance }

// start runs examples/external-name together with the manifests. ca replaces the system's CA certificates.
func start(t *testing.T, manifests string, ca *keypair.Pair) gateway {
	t.Helper()
	work := t.TempDir()
	dir, bundle := filepath.Join(work, "manifests"), filepath.Join(work, "ca.pem")
	if err := errors.Join(
		os.CopyFS(dir, os.DirFS("../../../examples/external-name")),
		os.WriteFile(filepath.Join(dir, "test.yaml"), []byte(manifests), 0o600), os.WriteFile(bundle, ca.CertPEM(), 0o600),
	); err != nil {
		t.Fatal(err)
	}
	in, err := instance.Start(t.Context(), instance.Config{
		Aetherctl: filepath.Join(binaries, "aetherctl"), Envoy: os.Getenv("AETHER_ENVOY"), Dir: dir, StateDir: filepath.Join(work, "state"),
		Args: []string{"--controller-flag=--system-ca-file=" + bundle},
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(in.Dump())
		}
		if err := in.Stop(); err != nil {
			t.Error(err)
		}
	})
	return gateway{in}
}

// await waits for a response with the status, and returns the request as the backend saw it, if one did.
func (g gateway) await(t *testing.T, port int, host string, status int) (seen echo.Seen) {
	t.Helper()
	client := &http.Client{Timeout: waitTimeout, Transport: &http.Transport{DisableKeepAlives: true}}
	eventually(t, func() (bool, string) {
		code, body := g.Get(t.Context(), client, port, host, "/")
		if json.Unmarshal([]byte(body), &seen) == nil && seen.Backend == "local" {
			t.Fatalf("%s reached a loopback address", host)
		}
		return code == status, fmt.Sprintf("%s: got %d %s, want %d", host, code, body, status)
	})
	return seen
}

func (g gateway) awaitStatus(t *testing.T, route, text string) {
	t.Helper()
	eventually(t, func() (bool, string) {
		data, err := os.ReadFile(filepath.Join(g.State.Status(), "httproute", "default", route+".yaml"))
		return strings.Contains(string(data), text), fmt.Sprintf("the status of %s lacks %q: %s %v", route, text, data, err)
	})
}

func eventually(t *testing.T, ok func() (done bool, problem string)) {
	t.Helper()
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	for deadline := time.Now().Add(waitTimeout); ; <-tick.C {
		if done, problem := ok(); done {
			return
		} else if time.Now().After(deadline) {
			t.Fatal(problem)
		}
	}
}
