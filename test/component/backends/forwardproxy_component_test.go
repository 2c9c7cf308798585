//go:build component

package backends_test

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"

	"aether.io/aether/test/framework/authserver"
	"aether.io/aether/test/framework/keypair"
	"aether.io/aether/test/framework/must"
)

// tunneledHost is not in DNS, so only the forward proxy can reach it.
const tunneledHost = "login.hosted.test"

// tunneledProvider is an identity provider behind a forward proxy on loopback.
type tunneledProvider struct{ *authserver.Issuer }

// startTunneledProvider sets the environment of later instances. The test fails if the forward proxy gets a request for
// another host.
func startTunneledProvider(t *testing.T, ca *keypair.Pair) tunneledProvider {
	t.Helper()
	issuer := authserver.NewIssuer("https://" + tunneledHost)
	issuer.Set(authserver.Behavior{UserInfo: authserver.Claims{"groups": "ops"}})
	server := httptest.NewUnstartedServer(issuer)
	server.TLS = &tls.Config{Certificates: []tls.Certificate{*keypair.New(t, &x509.Certificate{DNSNames: []string{tunneledHost}}, ca).TLS()}}
	server.StartTLS()
	t.Cleanup(server.Close)
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodConnect || r.Host != tunneledHost+":443" || r.Header.Get("Proxy-Authorization") != "Basic YTpi" {
			t.Errorf("the forward proxy got %s %s with %v", r.Method, r.Host, r.Header)
			w.WriteHeader(http.StatusForbidden)
			return
		}
		if err := serveTunnel(w, server.Listener.Addr().String()); err != nil {
			t.Error(err)
		}
	}))
	t.Cleanup(proxy.Close)
	t.Setenv("https_proxy", "")
	t.Setenv("no_proxy", "")
	t.Setenv("HTTPS_PROXY", "http://a:b@"+proxy.Listener.Addr().String())
	t.Setenv("NO_PROXY", "example.com,four.test")
	return tunneledProvider{issuer}
}

// serveTunnel returns when the server closes its connection.
func serveTunnel(w http.ResponseWriter, address string) error {
	server, err := net.Dial("tcp", address)
	if err != nil {
		return err
	}
	defer server.Close()
	client, _, err := http.NewResponseController(w).Hijack()
	if err != nil {
		return err
	}
	defer client.Close()
	_, _ = io.WriteString(client, "HTTP/1.1 200 OK\r\n\r\n")
	go io.Copy(server, client)
	_, _ = io.Copy(client, server)
	return nil
}

func (p tunneledProvider) manifests(backend string) (text string) {
	for name, fields := range map[string]string{
		"tunneled":       "requiredClaims: [{claim: groups, values: [ops]}]",
		"tunneled-local": fmt.Sprintf(`tokenEndpoint: {url: "https://loopback.test:%d/"}`, guardedPort),
	} {
		text += external(name, backend, backendPort, "") + fmt.Sprintf(`---
apiVersion: config.aether.io/v1
kind: AuthPolicy
metadata: {name: %[1]s}
spec:
  targetRefs: [{group: gateway.networking.k8s.io, kind: HTTPRoute, name: %[1]s}]
  jwt: {providers: [{issuer: %[2]q}]}
  oidc: {issuer: %[2]q, clientID: shop, secretRef: {name: client}, redirectScheme: https, %[3]s}
`, name, p.URL, fields)
	}
	return text
}

func (p tunneledProvider) check(t *testing.T, w *rig) {
	t.Helper()
	for name, c := range map[string]struct {
		host, authorization string
		want                int
	}{
		"a login with UserInfo": {"tunneled", "", http.StatusOK},
		"a bearer token":        {"tunneled", "Bearer " + p.Token(), http.StatusOK},
		"a local address":       {"tunneled-local", "", http.StatusServiceUnavailable},
	} {
		req := must.Get(http.NewRequestWithContext(t.Context(), http.MethodGet, "https://"+c.host+".example.com/", http.NoBody))(t)
		req.Header.Set("Authorization", c.authorization)
		resp := must.Get(p.Browser(port + w.offset).Do(req))(t)
		resp.Body.Close()
		if resp.StatusCode != c.want {
			t.Errorf("%s through the forward proxy: status %d, want %d\n%s", name, resp.StatusCode, c.want, w.Dump())
		}
	}
}
