//go:build component

package layer4_test

import (
	"crypto/tls"
	"fmt"
	"net"
	"testing"

	"aether.io/aether/test/framework/freeport"
	"aether.io/aether/test/framework/must"
)

func (r rig) testTrafficPolicy(t *testing.T) {
	port := freeport.One(t)
	// Each version has its own backend, whose name shows that the version is live.
	apply := func(backend, settings string) (a, b *server) {
		a, b = startServer(t, backend, nil), startServer(t, backend, nil)
		r.apply(t, "tuned", service(backend, "TCP", a.port, b.port), gateway("tuned", listener("tcp", "TCP", port)), route("TCPRoute", "tuned", "tuned/tcp", backend),
			`{apiVersion: config.aether.io/v1, kind: TrafficPolicy, metadata: {name: tuned},
  spec: {targetRefs: [{group: gateway.networking.k8s.io, kind: TCPRoute, name: tuned}], `+settings+"}}")
		return a, b
	}
	c := client{port: port}
	a, b := apply("hashed", "proxyProtocol: {version: V1}, loadBalancer: {type: ConsistentHash, hash: {source: ClientAddress}}")
	var held *stream
	for range 20 {
		held = c.hold(t, "hashed")
		want := fmt.Sprint("PROXY TCP4 127.0.0.1 127.0.0.1 ", held.LocalAddr().(*net.TCPAddr).Port, " ", port)
		if got := must.Get(held.line())(t); got != want {
			t.Fatalf("the backend got %q, want %q", got, want)
		}
	}
	if a.accepted.Load() > 0 && b.accepted.Load() > 0 {
		t.Error("one client reached both endpoints")
	}

	apply("binary", "proxyProtocol: {version: V2}")
	if got := must.Get(c.hold(t, "binary").lines.Peek(12))(t); string(got) != "\r\n\r\n\x00\r\nQUIT\n" {
		t.Errorf("the backend got %q, want the signature of version 2", got)
	}
	apply("limited", "circuitBreaker: {maxConnections: 1}")
	c.hold(t, "limited")
	c.await(t, "closed")
	held.expectOpen(t)
}

func (r rig) testTLSSettings(t *testing.T) {
	ca, port, old := newAuthority(t), freeport.One(t), startServer(t, "old", nil)
	r.apply(t, "old", old.service(), secret(t, "old", ca.issue(t, "old.test")), route("TLSRoute", "old", "old/tls", "old"),
		`{apiVersion: config.aether.io/v1, kind: GatewayParameters, metadata: {name: old}, spec: {clients: {tls: {maxVersion: "1.2", curves: [P-384]}}}}`,
		gatewayWithParameters("old", listener("tls", "TLS", port, "tls: {mode: Terminate, certificateRefs: [{name: old}]}")))
	state := ca.client(port, "old.test").hold(t, "old").Conn.(*tls.Conn).ConnectionState()
	if state.Version != tls.VersionTLS12 || state.CurveID != tls.CurveP384 {
		t.Errorf("the connection uses %s with %s", tls.VersionName(state.Version), state.CurveID)
	}
}
