//go:build component

package standalone_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"aether.io/aether/test/framework/keypair"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/wait"
)

// By default, Envoy ends a draining HTTP/2 connection at a random moment of the drain time.
func TestAnHTTP2ClientLeavesARemovedListener(t *testing.T) {
	const host = "one.example.com"
	pair := keypair.New(t, &x509.Certificate{DNSNames: []string{host}}, nil)
	secret := fmt.Sprintf("{apiVersion: v1, kind: Secret, metadata: {name: tls}, type: kubernetes.io/tls, stringData: {tls.crt: %q, tls.key: %q}}",
		pair.CertPEM(), pair.KeyPEM(t))
	withListener := func(name string) string {
		return strings.Replace(gateway, "name: http, protocol: HTTP", "name: "+name+", protocol: HTTPS, tls: {certificateRefs: [{name: tls}]}", 1)
	}
	w := start(t, map[string]string{"gateway.yaml": withListener("old"), "tls.yaml": secret, "a.yaml": backend(t, "a"), "route.yaml": route("one", "a")},
		"--drain", "10h")

	var dials atomic.Int32
	dialer := tls.Dialer{Config: &tls.Config{RootCAs: pair.Pool(), ServerName: host, NextProtos: []string{"h2"}}}
	transport := &http.Transport{Protocols: new(http.Protocols), DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
		dials.Add(1)
		return dialer.DialContext(ctx, network, address)
	}}
	transport.Protocols.SetUnencryptedHTTP2(true) // the dialer adds TLS
	w.client.Transport = transport
	w.waitForResponse(host, http.StatusOK, "a")
	before := dials.Load()

	must.Get(w.Apply(t.Context(), "gateway.yaml", withListener("new")))(t)
	failures := 0
	wait.For(t, "the client is served on a new connection", func() error {
		code, _ := w.get(host)
		if code != http.StatusOK {
			failures++
		}
		if code != http.StatusOK || dials.Load() == before {
			return fmt.Errorf("status %d on connection %d", code, dials.Load())
		}
		return nil
	})
	if failures > 1 {
		t.Errorf("%d requests failed, want at most 1", failures)
	}
}
