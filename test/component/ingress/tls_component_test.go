//go:build component

package ingress_test

import (
	"bufio"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"aether.io/aether/test/framework/echo"
	"aether.io/aether/test/framework/keypair"
	"aether.io/aether/test/framework/must"
)

func serverPair(t *testing.T) *keypair.Pair {
	t.Helper()
	return keypair.New(t, &x509.Certificate{Subject: pkix.Name{CommonName: "backend"}}, nil)
}

func withSecret(name, host, secret string) string {
	return ingress{name: name, host: host, spec: fmt.Sprintf("tls: [{hosts: [%q], secretName: %s}]", host, secret)}.String()
}

func (r *rig) expectCertificates(t *testing.T, want values) {
	t.Helper()
	for host, name := range want {
		if got := must.Get(r.send(t, request{url: "https://" + host + "/"}))(t); got.certificate != name {
			t.Errorf("%s has the certificate %q, want %q", host, got.certificate, name)
		}
	}
}

func TestCertificates(t *testing.T) {
	r := newRig(t, "")
	r.apply(t,
		certificate(t, "default", "own", "own.test", "fallback.test", "a.wild.test", "routed.wild.test", "set.test"), certificate(t, "default", "star", "*.star.test"),
		strings.Replace(certificate(t, "default", "opaque", "opaque.test"), "kubernetes.io/tls", "Opaque", 1), certificate(t, "default", "late", "own.test"),
		withSecret("own", "own.test", "own"), withSecret("late", "own.test", "late"), withSecret("opaque", "opaque.test", "opaque"), withSecret("wrong", "wrong.test", "own"),
		withSecret("star", "*.star.test", "star"), ingress{name: "covered", host: "b.star.test", spec: "tls: [{secretName: own}, {secretName: star}]"}.String(),
		withSecret("listener", "fallback.test", "own"), withSecret("default", "a.wild.test", "own"),
		withSecret("routed", "routed.wild.test", "own"), httpRoute("routed", "routed.wild.test", "/route", "b"),
		withSecret("set", "set.test", "own"), certificate(t, "default", "of-set", "set.test"),
		`{apiVersion: gateway.networking.k8s.io/v1, kind: ListenerSet, metadata: {name: set}, spec: {parentRef: {name: web, namespace: edge},
		  listeners: [{name: https, protocol: HTTPS, port: 443, hostname: set.test, tls: {certificateRefs: [{name: of-set}]}}]}}`)
	r.expectCertificates(t, values{
		"own.test": "own", "OWN.test": "own", "opaque.test": "opaque", "wrong.test": "fallback", "unknown.test": "fallback", "a.star.test": "star", "b.star.test": "star",
		"a.wild.test": "own", "fallback.test": "fallback", "routed.wild.test": "fallback", "set.test": "of-set",
	})
	r.expectAll(t, values{"https://set.test/": "a /", "https://routed.wild.test/route": "b /route", "https://routed.wild.test/x": "a /x"})
	r.expectCause(t, "late", "an older Ingress decides the certificate")
	r.expectCause(t, "wrong", "has a certificate for other names")
	r.expectCause(t, "listener", "keeps the certificate of its listener")

	t.Run("a new certificate closes no connection of another host", func(t *testing.T) {
		var connections []*tls.Conn
		for _, host := range []string{"own.test", "wrong.test"} {
			conn := must.Get(tls.Dial("tcp", fmt.Sprint("127.0.0.1:", r.offset+443), &tls.Config{ServerName: host, InsecureSkipVerify: true}))(t)
			t.Cleanup(func() { _ = conn.Close() })
			connections = append(connections, conn)
		}
		r.apply(t, certificate(t, "default", "new", "new.test"), withSecret("new", "new.test", "new"), certificate(t, "default", "own", "own.test", "more.test"),
			withSecret("more", "more.test", "own"), secret("ca", "ca.crt", string(keypair.Authority(t, "ca", nil).CertPEM())), annotated("clients", values{"auth-tls-secret": "default/ca"}))
		r.expectCertificates(t, values{"new.test": "new", "more.test": "own"})
		for _, conn := range connections {
			for range 20 { // a draining connection is closed with rising probability
				fmt.Fprint(conn, "GET / HTTP/1.1\r\nHost: own.test\r\n\r\n")
				resp := must.Get(http.ReadResponse(bufio.NewReader(conn), nil))(t)
				must.Get(io.ReadAll(resp.Body))(t)
				if resp.StatusCode != http.StatusOK || resp.Close {
					t.Fatalf("status %d, closing %t", resp.StatusCode, resp.Close)
				}
			}
		}
	})
}

func TestClientCertificates(t *testing.T) {
	r := newRig(t, "")
	ca, otherCA := keypair.Authority(t, "ca", nil), keypair.Authority(t, "other", nil)
	intermediate := keypair.Authority(t, "intermediate", ca)
	client := func(name string, chain ...*keypair.Pair) *tls.Config {
		c := keypair.New(t, &x509.Certificate{Subject: pkix.Name{CommonName: name}, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}}, chain[0]).TLS()
		for _, issuer := range chain {
			c.Certificate = append(c.Certificate, issuer.Cert.Raw)
		}
		return &tls.Config{GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return c, nil }}
	}
	ann, stranger := client("ann", ca), client("ann", otherCA)
	r.apply(t, secret("ca", "ca.crt", string(ca.CertPEM())), secret("other", "ca.crt", string(otherCA.CertPEM())),
		annotated("on", values{"auth-tls-secret": "default/ca", "auth-tls-match-cn": "CN=ann"}), annotated("other", values{"auth-tls-secret": "default/other"}),
		ingress{name: "sibling", host: "on.test", paths: []path{{text: "/sibling", service: "b"}}}.String(),
		annotated("deep", values{"auth-tls-secret": "default/ca", "auth-tls-verify-depth": "2"}),
		annotated("true", values{"auth-tls-secret": "default/ca", "auth-tls-verify-client": "true"}),
		annotated("optional", values{"auth-tls-secret": "default/ca", "auth-tls-verify-client": "optional", "auth-tls-pass-certificate-to-upstream": "true"}))

	forged := values{"ssl-client-verify": "SUCCESS", "ssl-client-subject-dn": "CN=ann", "x-envoy-aether-clients": "default/ca/2"}
	got := r.expect(t, request{url: "https://on.test/", tls: ann}, "a /")
	expectHeaders(t, got.seen.Headers, values{"ssl-client-verify": "SUCCESS", "ssl-client-subject-dn": "CN=ann", "ssl-client-issuer-dn": "CN=ca", "ssl-client-cert": "", "x-envoy-aether-clients": ""})
	r.expect(t, request{url: "https://on.test/", tls: client("ann", intermediate)}, "a /")
	r.expect(t, request{url: "https://on.test/", tls: client("ann", keypair.Authority(t, "deep", intermediate), intermediate)}, "400")
	r.expect(t, request{url: "https://deep.test/", tls: client("ann", keypair.Authority(t, "deep", intermediate), intermediate)}, "a /")
	r.expect(t, request{url: "https://on.test/", tls: client("bob", ca)}, "403")
	r.expect(t, request{url: "https://on.test/", tls: stranger, headers: forged}, "400")
	r.expect(t, request{url: "https://on.test/sibling", headers: forged}, "400")
	r.expect(t, request{url: "http://on.test/", headers: forged}, "308 https://on.test/")
	for _, name := range []string{"other.test", "unknown.test"} {
		stranger.ServerName = name
		r.expect(t, request{url: "https://on.test/", tls: stranger, headers: forged}, "421")
	}
	stranger.ServerName = ""
	r.expect(t, request{url: "https://true.test/", tls: ann}, "a /")
	r.expect(t, request{url: "https://true.test/", tls: stranger}, "400")
	r.expect(t, request{url: "https://optional.test/", tls: stranger}, "400")
	expectHeaders(t, r.expect(t, request{url: "https://optional.test/", headers: forged}, "a /").seen.Headers, values{"ssl-client-verify": "NONE", "ssl-client-subject-dn": ""})
	if got = r.expect(t, request{url: "https://optional.test/", tls: ann}, "a /"); !strings.Contains(fmt.Sprint(got.seen.Headers["ssl-client-cert"]), "BEGIN%20CERTIFICATE") {
		t.Errorf("ssl-client-cert is %q", got.seen.Headers["ssl-client-cert"])
	}
}

func TestPassthroughAndPolicies(t *testing.T) {
	r := newRig(t, "")
	passes := func(host string) string {
		return ingress{name: host, annotations: values{"ssl-passthrough": "true"}, paths: []path{{text: "/", service: "secure"}}}.String()
	}
	r.apply(t, r.service(t, echo.Config{Name: "secure", TLS: &tls.Config{Certificates: []tls.Certificate{*serverPair(t).TLS()}}}), passes("through"), passes("fallback"),
		secret("users", "auth", "ann:"+passwordHash), annotated("plain", nil), annotated("exempt", values{"enable-global-auth": "false"}),
		annotated("own", values{"whitelist-source-range": "127.0.0.0/8", "proxy-body-size": "0"}),
		ingress{name: "solver", paths: []path{{"/.well-known/acme-challenge/t", "b", true}}}.String())
	r.expectCertificates(t, values{"through.test": "backend", "fallback.test": "fallback", "plain.test": "fallback"})
	r.expectAll(t, values{"https://through.test/": "secure /", "http://through.test/": "secure /", "https://fallback.test/": "secure /"})
	r.expectCause(t, "fallback", "the listener has a certificate for it")

	policy := func(kind, fields string) string {
		return fmt.Sprintf(`{apiVersion: config.aether.io/v1, kind: %s, metadata: {name: all, namespace: edge},
		  spec: {targetRefs: [{group: gateway.networking.k8s.io, kind: Gateway, name: web}], %s}}`, kind, fields)
	}
	r.apply(t, strings.Replace(secret("users", "auth", "ann:"+passwordHash), "name: users", "name: users, namespace: edge", 1), policy("AuthPolicy", "basic: {secretRef: {name: users}}"))
	r.expectAll(t, values{
		"http://plain.test/": "401", "http://own.test/": "401", "http://exempt.test/": "a /", "https://through.test/": "401",
		"http://solver.test/.well-known/acme-challenge/t": "b /.well-known/acme-challenge/t",
	})
	r.expectCause(t, "through", "would bypass AuthPolicy edge/all")

	r.apply(t, policy("AuthPolicy", "binding: true, basic: {secretRef: {name: users}}"), policy("TrafficPolicy", "binding: true, maxRequestBodyKiB: 1"))
	r.expectAll(t, values{"http://exempt.test/": "401", "http://solver.test/.well-known/acme-challenge/t": "401"})
	for _, host := range []string{"own.test", "plain.test"} {
		r.expect(t, request{method: "POST", url: "http://" + host + "/", headers: password("ann", "secret"), body: strings.NewReader(strings.Repeat("x", 1025))}, "413")
	}
	r.apply(t, policy("AuthPolicy", "clientIP: {allow: [10.0.0.0/8]}"))
	r.expectAll(t, values{"http://exempt.test/": "403", "http://own.test/": "a /"})
}
