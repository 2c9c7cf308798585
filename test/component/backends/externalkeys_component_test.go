//go:build component

package backends_test

import (
	"crypto/ed25519"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"testing"

	"aether.io/aether/test/framework/echo"
	"aether.io/aether/test/framework/keypair"
	"aether.io/aether/test/framework/nameserver"
	"aether.io/aether/test/framework/netns"
	"aether.io/aether/test/framework/wait"
)

// remoteKeys returns a route for the host <name>.example.com, whose AuthPolicy fetches keys from a Service.
func remoteKeys(name, url, service string, at int) string {
	return external(name, "four.test", backendPort, "") + fmt.Sprintf(`---
apiVersion: config.aether.io/v1
kind: AuthPolicy
metadata: {name: %[1]s}
spec:
  targetRefs: [{group: gateway.networking.k8s.io, kind: HTTPRoute, name: %[1]s}]
  jwt: {providers: [{issuer: login, keys: {remote: {url: %[2]q, backendRef: {name: %[3]s, port: %[4]d}}}}]}
`, name, url, service, at)
}

// The test listens on every address that its own DNS server returns.
func TestKeysFromExternalNames(t *testing.T) {
	dns, node := nameserver.Start(t), netns.NodeIP().String()
	connections := countConnections(t, guardedPort)
	encode := base64.RawURLEncoding.EncodeToString
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	token := encode([]byte(`{"alg":"EdDSA"}`)) + "." + encode([]byte(`{"iss":"login"}`))
	token += "." + encode(ed25519.Sign(key, []byte(token)))

	ca := keypair.Authority(t, "public", nil)
	certificate := keypair.New(t, &x509.Certificate{DNSNames: []string{"www.example.com"}}, ca).TLS()
	serveEcho(t, echo.Config{Name: "four", Address: node, Port: backendPort})
	serveEcho(t, echo.Config{
		Name: "keys", Address: node, Port: 443, TLS: &tls.Config{Certificates: []tls.Certificate{*certificate}, MinVersion: tls.VersionTLS12},
		Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			fmt.Fprintf(w, `{"keys": [{"kty": "OKP", "crv": "Ed25519", "x": %q}]}`, encode(key.Public().(ed25519.PublicKey)))
		}),
	})
	dns.Set("www.example.com", node)
	dns.Set("four.test", node)

	manifests := plainGateway + remoteKeys("hosted", "https://www.example.com/keys", "docs", 443) + remoteKeys("mismatch", "https://four.test/keys", "docs", 443)
	want := map[string]int{"hosted": http.StatusOK, "mismatch": http.StatusInternalServerError}
	hosts := map[string]string{"local-literal": "127.0.0.1"}
	for _, name := range []string{"loopback", "loopback-range", "unspecified", "loopback6", "unspecified6", "mapped"} {
		hosts[name] = name + ".test"
		dns.Set(hosts[name], guarded[name])
	}
	for name, host := range hosts {
		manifests += external("keys-"+name, host, guardedPort, "") + remoteKeys(name, fmt.Sprintf("http://%s:%d/", host, guardedPort), "keys-"+name, guardedPort)
		want[name] = http.StatusUnauthorized
	}
	w := startExternal(t, manifests, ca)

	await := func(at int, name string, status int) {
		wait.For(w.t, fmt.Sprintf("%s answers %d", name, status), func() error {
			req, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, w.url(at), http.NoBody)
			req.Host, req.Header = name+".example.com", http.Header{"Authorization": {"Bearer " + token}}
			resp, err := w.client.Do(req)
			if err != nil {
				return err
			}
			defer resp.Body.Close()
			return wait.Expect(resp.StatusCode == status, "got %s", resp.Status)
		})
	}
	for _, name := range slices.Sorted(maps.Keys(want)) {
		await(port, name, want[name])
	}
	w.waitForStatus("authpolicy", "hosted", "allowExternalNames") // the other Gateway has not opted in
	w.waitForStatus("authpolicy", "mismatch", "www.example.com:443")
	if n := connections.Load(); n > 0 {
		t.Errorf("the proxy opened %d connections to local addresses", n)
	}
}
