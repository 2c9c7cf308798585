//go:build component

package backends_test

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"testing"

	"aether.io/aether/test/framework/authserver"
	"aether.io/aether/test/framework/echo"
	"aether.io/aether/test/framework/keypair"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/nameserver"
	"aether.io/aether/test/framework/netns"
)

// The first login must succeed. The test listens on every address that its own DNS server returns.
func TestLoginAtAHostedProvider(t *testing.T) {
	dns, node := nameserver.Start(t), netns.NodeIP().String()
	connections := countConnections(t, guardedPort)
	ca, roots := keypair.Authority(t, "public", nil), filepath.Join(t.TempDir(), "roots.pem")
	if err := os.WriteFile(roots, ca.CertPEM(), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("SSL_CERT_FILE", roots)
	certificate := keypair.New(t, &x509.Certificate{DNSNames: []string{"www.example.com", "api.example.com"}}, ca).TLS()
	issuer := authserver.NewIssuer("https://www.example.com")
	issuer.Set(authserver.Behavior{Metadata: map[string]string{"token_endpoint": "https://api.example.com/token"}})
	serveEcho(t, echo.Config{Name: "four", Address: node, Port: backendPort})
	serveEcho(t, echo.Config{Address: node, Port: 443, Handler: issuer, TLS: &tls.Config{Certificates: []tls.Certificate{*certificate}, MinVersion: tls.VersionTLS12}})
	for _, name := range []string{"www.example.com", "api.example.com", "four.test"} {
		dns.Set(name, node)
	}
	dns.Set("loopback.test", guarded["loopback"])
	tunneled := startTunneledProvider(t, ca)

	cases := []struct {
		name, fields string
		want         int
	}{
		{"service", `tokenEndpoint: {url: "https://www.example.com/token", backendRef: {name: docs, port: 443}}`, http.StatusOK},
		{"issuer-alone", "", http.StatusOK},
		{"wrong-certificate", `tokenEndpoint: {url: "https://four.test/token"}`, http.StatusServiceUnavailable},
		{"local-name", fmt.Sprintf(`tokenEndpoint: {url: "http://loopback.test:%d/"}`, guardedPort), http.StatusServiceUnavailable},
		{"local-literal", fmt.Sprintf(`tokenEndpoint: {url: "http://127.0.0.1:%d/"}`, guardedPort), http.StatusInternalServerError},
	}
	manifests := plainGateway + "---\n{apiVersion: v1, kind: Secret, metadata: {name: client}, stringData: {client-secret: " + authserver.ClientSecret + "}}\n"
	for _, c := range cases {
		manifests += external(c.name, node, backendPort, "") + fmt.Sprintf(`---
apiVersion: config.aether.io/v1
kind: AuthPolicy
metadata: {name: %[1]s}
spec:
  targetRefs: [{group: gateway.networking.k8s.io, kind: HTTPRoute, name: %[1]s}]
  oidc: {issuer: "https://www.example.com", clientID: shop, secretRef: {name: client}, redirectScheme: https, %[2]s}
`, c.name, c.fields)
	}
	w := startExternal(t, manifests+tunneled.manifests(node), ca)
	w.waitForStatus("authpolicy", "issuer-alone", "allowExternalNames") // the other Gateway has not opted in
	for _, c := range cases {
		resp := must.Get(issuer.Browser(port + w.offset).Get("https://" + c.name + ".example.com/"))(t)
		if resp.Body.Close(); resp.StatusCode != c.want {
			t.Errorf("%s: status %d, want %d\n%s", c.name, resp.StatusCode, c.want, w.Dump())
		}
	}
	tunneled.check(t, w)
	if n := connections.Load(); n > 0 {
		t.Errorf("the proxy opened %d connections to local addresses", n)
	}
}
