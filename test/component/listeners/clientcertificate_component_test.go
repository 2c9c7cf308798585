//go:build component

package listeners_test

import (
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"fmt"
	"net/url"
	"strings"
	"testing"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/test/framework/keypair"
)

const verifiedHosts = `, clients: {http3: {enabled: true}, headersWithUnderscores: Allow, tls: {
  clientCertificates: [
    {hostname: admin.example, caCertificateRefs: [{kind: ConfigMap, name: staff}]},
    {hostname: own.example, caCertificateRefs: [{kind: ConfigMap, name: staff}]},
    {hostname: "*.corp.example", caCertificateRefs: [{kind: ConfigMap, name: staff}]},
    {hostname: api.corp.example, mode: Optional, caCertificateRefs: [{kind: Secret, name: partners}]},
    {hostname: invalid.corp.example, mode: Optional, caCertificateRefs: [{kind: ConfigMap, name: invalid}]},
    {hostname: foreign.example, caCertificateRefs: [{kind: ConfigMap, name: staff, namespace: apps}]}],
  clientCertificateHeaders: [{name: C-Result, from: Result}, {name: c-subject, from: Subject}, {name: c-issuer, from: Issuer},
    {name: c-pem, from: Certificate}, {name: c-hash, from: Fingerprint}, {name: c-dns, from: DNSNames}, {name: c-uri, from: URIs}]}}`

// anySession offers its last session to every server name.
type anySession struct{ tls.ClientSessionCache }

func (s anySession) Get(string) (*tls.ClientSessionState, bool) { return s.ClientSessionCache.Get("") }

func (s anySession) Put(_ string, state *tls.ClientSessionState) { s.ClientSessionCache.Put("", state) }

type certificateRig struct {
	*rig
	ann, bob *pair // of the CAs staff and partners
}

func TestClientCertificatesPerHost(t *testing.T) {
	t.Parallel()
	named := func(by *pair, name string) *pair {
		return issueModified(t, by, func(c *x509.Certificate) {
			c.Subject, c.URIs = pkix.Name{CommonName: name}, []*url.URL{{Scheme: "urn", Opaque: name}}
		}, name+".example")
	}
	root, staff, partners := issue(t, nil), named(nil, "staff"), named(nil, "partners")
	inBothModes(t, func(t *testing.T, mode string) {
		w := certificateRig{start(t, 80, 443, 444, 445), named(staff, "ann"), named(partners, "bob")}
		w.apply(class, parameters(mode, verifiedHosts), serveHeaders(t), staff.configMap("infra", "staff"), staff.configMap("apps", "staff"),
			"{apiVersion: v1, kind: Secret, metadata: {name: partners, namespace: infra}, data: {ca.crt: "+base64.StdEncoding.EncodeToString(partners.CertPEM())+"}}",
			"{apiVersion: v1, kind: ConfigMap, metadata: {name: invalid, namespace: infra}, data: {ca.crt: text}}",
			issue(t, root, "*.example").secret("infra", "one"), issue(t, root, "open.example", "a.corp.example", "api.corp.example").secret("infra", "two"),
			gateway(`  tls: {frontend: {default: {}, perPort: [{port: 444, tls: {validation: {mode: AllowInsecureFallback, caCertificateRefs: [{group: "", kind: ConfigMap, name: staff}]}}}]}}
`, `  - {name: http, port: 80, protocol: HTTP}
  - {name: any, port: 443, protocol: HTTPS, tls: {certificateRefs: [{name: one}, {name: two}]}}
  - {name: own, port: 443, protocol: HTTPS, hostname: own.example, tls: {certificateRefs: [{name: one}]}}
  - {name: fallback, port: 444, protocol: HTTPS, tls: {certificateRefs: [{name: one}]}}
  - {name: stream, port: 445, protocol: TLS, tls: {mode: Terminate, certificateRefs: [{name: one}]}}
`), route("infra", "any", "name: web", "", "shop"), route("infra", "named", "name: web", `admin.example, own.example, "*.corp.example"`, "shop"),
			`{apiVersion: gateway.networking.k8s.io/v1, kind: TLSRoute, metadata: {name: stream, namespace: infra},
  spec: {parentRefs: [{name: web}], hostnames: ["*.example"], rules: [{backendRefs: [{name: shop, port: 80}]}]}}`)
		t.Run("HTTPS", w.testHTTPS)
		t.Run("details", w.testDetails)
		t.Run("key types", func(t *testing.T) { w.testKeyTypes(t, staff) })
		t.Run("other listeners", w.testOtherListeners)
		t.Run("resumption", w.testResumption)

		w.remove(object.Key{Kind: object.ConfigMap, Namespace: "infra", Name: "staff"})
		for host, want := range map[string]string{"admin.example": "421", "own.example": "421", "a.corp.example": "421", "open.example": "200"} {
			w.eventually(host+" after the CA is deleted", want, func() (string, error) { return seen(w.ask(443, presenting(host, w.ann), host)), nil })
		}
	})
}

// presenting returns settings that present a certificate, which may be nil, whichever CAs the server asks for.
func presenting(serverName string, client *pair) *tls.Config {
	certificate := &tls.Certificate{}
	if client != nil {
		certificate = client.TLS()
	}
	return &tls.Config{
		ServerName: serverName, InsecureSkipVerify: true,
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return certificate, nil },
	}
}

// ask sends a request with the client's own values for the certificate headers.
func (w certificateRig) ask(port uint32, config *tls.Config, host string) string {
	const own = "C-Result: mine\r\nC-Subject: mine\r\nC_Subject: mine"
	return roundTrip(tls.Client(w.connect(otherPeer, port), config), "POST / HTTP/1.1", "Host: "+host, own, "Transfer-Encoding: chunked", "", "0", own)
}

func (w certificateRig) testHTTPS(t *testing.T) {
	const ann = "200 SUCCESS CN=ann"
	for _, c := range []struct {
		port             uint32
		serverName, host string
		client           *pair
		want             string
	}{
		{443, "open.example", "open.example", w.ann, "200"},
		{443, "notadmin.example", "notadmin.example", nil, "200"},
		{443, "admin.example", "admin.example", w.ann, ann},
		{443, "ADMIN.example", "Admin.Example.:443", w.ann, ann},
		{443, "admin.example", "admin.example", w.bob, refused},
		{443, "admin.example", "admin.example", nil, refused},
		{443, "own.example", "own.example", w.ann, ann},
		{443, "own.example", "own.example", nil, refused},
		{443, "a.corp.example", "a.corp.example", nil, refused},
		{443, "a.corp.example", "b.corp.example", w.ann, ann},
		{443, "b.c.corp.example", "b.c.corp.example", w.ann, ann},
		{443, "api.corp.example", "api.corp.example", w.bob, "200 SUCCESS CN=bob"},
		{443, "api.corp.example", "api.corp.example", nil, "200 NONE"},
		{443, "api.corp.example", "api.corp.example", w.ann, refused},
		{443, "api.corp.example", "a.corp.example", w.bob, "421"},
		{443, "api.corp.example", "open.example", w.bob, "421"},
		{443, "a.corp.example", "api.corp.example", w.ann, "421"},
		{443, "open.example", "admin.example", nil, "421"},
		{443, "open.example", "ADMIN.example.:1", nil, "421"},
		{443, "open.example", "own.example", nil, "421"},
		{443, "open.example", "b.c.corp.example", nil, "421"},
		{443, "open.example", "a!b.corp.example", nil, "400"},
		{443, "", "admin.example", nil, "421"},
		{443, "invalid.corp.example", "invalid.corp.example", w.ann, "421"},
		{443, "foreign.example", "foreign.example", w.ann, "421"},
		{444, "open.example", "open.example", w.ann, "200 SUCCESS"},
		{444, "open.example", "open.example", w.bob, "200 FAILED"},
		{444, "open.example", "open.example", nil, "200 NONE"},
		{444, "admin.example", "admin.example", w.bob, refused},
	} {
		config := presenting(c.serverName, c.client)
		for protocol, result := range map[string]string{"HTTP/1": w.ask(c.port, config, c.host), "HTTP/3": w.dialQUIC(c.port, config).get(c.host, "C-Subject", "mine")} {
			if got := seen(result, "C-Result", "C-Subject", "C_Subject"); got != c.want {
				t.Errorf("%s on port %d, server name %q, host %s: got %s, want %s", protocol, c.port, c.serverName, c.host, got, c.want)
			}
		}
	}
}

func (w certificateRig) testKeyTypes(t *testing.T, by *pair) {
	for name, key := range keypair.Keys(t) {
		client := keypair.WithKey(t, key, &x509.Certificate{Subject: pkix.Name{CommonName: name}}, by.Pair)
		for _, version := range []uint16{tls.VersionTLS12, tls.VersionTLS13} {
			config := presenting("admin.example", &pair{Pair: client})
			config.MaxVersion = version
			if got := seen(w.ask(443, config, "admin.example"), "C-Subject"); got != "200 CN="+name {
				t.Errorf("a key of the type %s in %s: got %s", name, tls.VersionName(version), got)
			}
		}
	}
}

func (w certificateRig) testDetails(t *testing.T) {
	config := presenting("admin.example", w.ann)
	want := fmt.Sprintf("200 CN=staff ann.example urn:ann %x %s", sha256.Sum256(w.ann.TLS().Certificate[0]), w.ann.CertPEM())
	for _, result := range []string{w.ask(443, config, "admin.example"), w.dialQUIC(443, config).get("admin.example")} {
		if got, err := url.QueryUnescape(seen(result, "C-Issuer", "C-Dns", "C-Uri", "C-Hash", "C-Pem")); got != want {
			t.Errorf("got %s (%v), want %s", got, err, want)
		}
	}
}

func (w certificateRig) testOtherListeners(t *testing.T) {
	for target, want := range map[string]string{
		"admin.example/": "308", "a.corp.example/": "308", "api.corp.example/": "200", "open.example/": "200",
		"admin.example/.well-known/acme-challenge/a-B_1": "200", "admin.example/.well-known/acme-challenge/..%2f..%2fusers": "308",
	} {
		host, path, _ := strings.Cut(target, "/")
		if got := seen(roundTrip(w.connect(otherPeer, 80), "GET /"+path+" HTTP/1.1", "Host: "+host, "C-Result: mine"), "C-Result"); got != want {
			t.Errorf("http://%s: got %s, want %s", target, got, want)
		}
	}
	for name, want := range map[string]string{"open.example": "200 200", "admin.example": "200 refused", "foreign.example": "refused refused"} {
		if got := seen(w.ask(445, presenting(name, w.ann), name)) + " " + seen(w.ask(445, presenting(name, nil), name)); got != want {
			t.Errorf("TLSRoute for %s with and without a certificate: got %s, want %s", name, got, want)
		}
	}
}

func (w certificateRig) testResumption(t *testing.T) {
	for _, version := range []uint16{tls.VersionTLS12, tls.VersionTLS13} {
		for _, first := range []string{"open.example", "admin.example"} {
			sessions := anySession{tls.NewLRUClientSessionCache(1)}
			ask := func(host string, client *pair) string {
				config := presenting(host, client)
				config.MaxVersion, config.ClientSessionCache = version, sessions
				return seen(w.ask(443, config, host))
			}
			if got := ask(first, w.ann) + " " + ask("admin.example", nil); got != "200 refused" {
				t.Errorf("%s, without a certificate after a session with %s: got %s", tls.VersionName(version), first, got)
			}
		}
	}
}
