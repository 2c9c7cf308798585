//go:build component

package backends_test

import (
	"crypto/tls"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"aether.io/aether/test/framework/wait"
)

// All cases share one instance, with one Service per case.
func TestTLSToBackends(t *testing.T) {
	ours, theirs, machine := newAuthority(t, "ours"), newAuthority(t, "theirs"), newAuthority(t, "machine")
	const refs = `caCertificateRefs: [{group: "", kind: ConfigMap, name: ours}]`
	cases := map[string]struct {
		config     *tls.Config // nil for a plaintext backend
		h2         bool
		protocol   string
		policy     string // the policy's validation field; empty for no policy
		code       int
		sni        string // SNI that the backend must see
		noRequests bool   // the backend must receive no requests
		reasons    []string
		route      string // reason expected in the route's status
	}{
		"right": {config: ours.server("right.test"), policy: `hostname: right.test, ` + refs, code: 200, sni: "right.test"},
		"without-a-policy": {
			config: ours.server("right.test"), protocol: "HTTPS", code: 500, noRequests: true, route: "UnsupportedProtocol",
		},
		"wrong-authority":     {config: theirs.server("right.test"), policy: `hostname: right.test, ` + refs, code: 503, noRequests: true},
		"wrong-name":          {config: ours.server("wrong.test"), policy: `hostname: right.test, ` + refs, code: 503, noRequests: true},
		"plaintext-backend":   {policy: `hostname: right.test, ` + refs, code: 503, noRequests: true},
		"wildcard-of-backend": {config: ours.server("*.wild.test"), policy: `hostname: a.wild.test, ` + refs, code: 200, sni: "a.wild.test"},
		"h2":                  {config: ours.server("right.test"), h2: true, protocol: "kubernetes.io/h2c", policy: `hostname: right.test, ` + refs, code: 200, sni: "right.test"},
		"wss":                 {config: ours.server("right.test"), protocol: "kubernetes.io/wss", policy: `hostname: right.test, ` + refs, code: 200, sni: "right.test"},
		"uri": {
			config: ours.server("spiffe://test/a"), code: 200, sni: "right.test",
			policy: `hostname: right.test, subjectAltNames: [{type: Hostname, hostname: other.test}, {type: URI, uri: "spiffe://test/a"}], ` + refs,
		},
		"wrong-uri": {
			config: ours.server("spiffe://test/a"), code: 503, noRequests: true,
			policy: `hostname: right.test, subjectAltNames: [{type: URI, uri: "spiffe://test/b"}], ` + refs,
		},
		"hostname-is-not-among-them": {
			config: ours.server("right.test"), code: 503, noRequests: true,
			policy: `hostname: right.test, subjectAltNames: [{type: Hostname, hostname: other.test}], ` + refs,
		},
		"wildcard-of-policy": {
			config: ours.server("pod-1.pods.test"), code: 200, sni: "right.test",
			policy: `hostname: right.test, subjectAltNames: [{type: Hostname, hostname: "*.pods.test"}], ` + refs,
		},
		"not-below-the-wildcard": {
			config: ours.server("pods.test", "xpods.test"), code: 503, noRequests: true,
			policy: `hostname: right.test, subjectAltNames: [{type: Hostname, hostname: "*.pods.test"}], ` + refs,
		},
		"system":            {config: machine.server("right.test"), policy: `hostname: right.test, wellKnownCACertificates: System`, code: 200, sni: "right.test"},
		"not-of-the-system": {config: ours.server("right.test"), policy: `hostname: right.test, wellKnownCACertificates: System`, code: 503, noRequests: true},
		"no-authority": {
			policy: `hostname: right.test, caCertificateRefs: [{group: "", kind: ConfigMap, name: nowhere}]`, code: 500, noRequests: true,
			reasons: []string{"NoValidCACertificate", "InvalidCACertificateRef"}, route: "InvalidBackendTLSPolicy",
		},
		"no-such-kind": {
			policy: `hostname: right.test, caCertificateRefs: [{group: example.com, kind: Bucket, name: ours}]`, code: 500, noRequests: true,
			reasons: []string{"NoValidCACertificate", "InvalidKind"}, route: "InvalidBackendTLSPolicy",
		},
		"one-of-two": {
			config: ours.server("right.test"), code: 200, sni: "right.test",
			policy:  `hostname: right.test, caCertificateRefs: [{group: "", kind: ConfigMap, name: nowhere}, {group: "", kind: ConfigMap, name: ours}]`,
			reasons: []string{"InvalidCACertificateRef"},
		},
	}
	bundle := filepath.Join(t.TempDir(), "bundle.pem")
	if err := os.WriteFile(bundle, machine.CertPEM(), 0o600); err != nil {
		t.Fatal(err)
	}
	servers := map[string]*server{}
	var text strings.Builder
	text.WriteString(configMap("ours", ours) + ours.client("client", "gateway known"))
	for name, c := range cases {
		servers[name] = serve(t, name, c.h2, c.config)
		text.WriteString(service(name, `"`+c.protocol+`"`, servers[name].port, ready) + route(name, name))
		if c.policy != "" {
			text.WriteString(policy(name, c.policy))
		}
	}
	w := start(t, map[string]string{"all.yaml": text.String()}, "--controller-flag=--system-ca-file="+bundle)
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			w := &rig{Instance: w.Instance, t: t, client: w.client}
			got := w.waitForCode(port, name, c.code)
			proto := map[bool]string{false: "HTTP/1.1", true: "HTTP/2.0"}[c.h2]
			if c.code == http.StatusOK && (got.SNI != c.sni || got.Proto != proto || got.Backend != name || got.Client != "") {
				t.Errorf("the backend saw %+v, want SNI %s by %s and no certificate", got, c.sni, proto)
			}
			if n := servers[name].requests.Load(); c.noRequests && n > 0 {
				t.Errorf("the backend received %d requests, want 0", n)
			}
			if c.reasons != nil {
				w.waitForStatus("backendtlspolicy", name, c.reasons...)
			}
			if c.route != "" {
				w.waitForStatus("httproute", name, c.route)
			}
		})
	}
}

// One proxy serves both Gateways, but only one of them may present the client certificate.
func TestBackendClientCertificateIsPerGateway(t *testing.T) {
	ours := newAuthority(t, "ours")
	pool := ours.Pool()
	asks, demands := ours.server("right.test"), ours.server("right.test")
	asks.ClientAuth, asks.ClientCAs = tls.VerifyClientCertIfGiven, pool
	demands.ClientAuth, demands.ClientCAs = tls.RequireAndVerifyClientCert, pool
	one, two, plain := serve(t, "asks", false, asks), serve(t, "demands", false, demands), serve(t, "plain", false, nil)
	const valid = `hostname: right.test, caCertificateRefs: [{group: "", kind: ConfigMap, name: ours}]`
	secret := ours.client("client", "gateway known")
	w := start(t, map[string]string{
		"ca.yaml":     configMap("ours", ours),
		"client.yaml": secret,
		"all.yaml": service("asks", "http", one.port, ready) + policy("asks", valid) + route("asks", "asks") +
			service("demands", "http", two.port, ready) + policy("demands", valid) + route("demands", "demands") +
			service("plain", "http", plain.port, ready) + route("plain", "plain"),
	})
	for range 5 { // the Gateways must not share upstream connections
		if got := w.waitForCode(otherPort, "asks", 200); got.Client != "gateway known" {
			t.Fatalf("Gateway \"known\" presented certificate %q", got.Client)
		}
		if got := w.waitForCode(port, "asks", 200); got.Client != "" {
			t.Fatalf("Gateway \"web\" presented certificate %q, want none", got.Client)
		}
	}
	w.waitForCode(otherPort, "demands", 200)
	w.waitForCode(port, "demands", 503)
	w.waitForCode(otherPort, "plain", 200)

	w.write("client.yaml", ours.client("client", "renewed"))
	wait.For(w.t, "new connections present the new certificate", func() error {
		_, got := w.request(otherPort, "asks", "/close")
		return wait.Expect(got.Client == "renewed", "got %s", got.Client)
	})

	w.remove("client.yaml")
	w.waitForCode(otherPort, "asks", 500)
	w.waitForCode(otherPort, "plain", 200)
	w.waitForCode(port, "asks", 200)
	w.waitForStatus("gateway", "known", "InvalidClientCertificateRef")
	w.waitForStatus("httproute", "asks", "InvalidClientCertificateRef")
	w.write("client.yaml", secret)
	if got := w.waitForCode(otherPort, "asks", 200); got.Client != "gateway known" {
		t.Errorf("Gateway \"known\" presented certificate %q", got.Client)
	}
}
