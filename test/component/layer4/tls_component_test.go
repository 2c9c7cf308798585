//go:build component

package layer4_test

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"strings"
	"testing"

	"aether.io/aether/test/framework/freeport"
	"aether.io/aether/test/framework/keypair"
	"aether.io/aether/test/framework/wait"
)

type authority struct{ *keypair.Pair }

func newAuthority(t *testing.T) authority { return authority{keypair.Authority(t, "test", nil)} }

func (a authority) issue(t *testing.T, names ...string) *keypair.Pair {
	return keypair.New(t, &x509.Certificate{DNSNames: names}, a.Pair)
}

func (a authority) client(port int, name string) client {
	return client{port: port, tls: &tls.Config{ServerName: name, RootCAs: a.Pool()}}
}

func (a authority) configMap(name string) string {
	return fmt.Sprintf("{apiVersion: v1, kind: ConfigMap, metadata: {name: %s}, data: {ca.crt: %q}}", name, a.CertPEM())
}

func secret(t *testing.T, name string, p *keypair.Pair) string {
	return fmt.Sprintf("{apiVersion: v1, kind: Secret, metadata: {name: %s}, type: kubernetes.io/tls, stringData: {tls.crt: %q, tls.key: %q}}", name, p.CertPEM(), p.KeyPEM(t))
}

func (r rig) testTermination(t *testing.T) {
	ca, port := newAuthority(t), freeport.One(t)
	safe, wrong, rest := startServer(t, "safe", ca.issue(t, "inner.test").TLS()), startServer(t, "wrong", ca.issue(t, "wrong.test").TLS()), startServer(t, "rest", nil)
	const caRefs = `caCertificateRefs: [{group: "", kind: ConfigMap, name: ca}]`
	terminate := func(name, secret string) string {
		return listener(name, "TLS", port, "hostname: "+name+".test", "tls: {mode: Terminate, certificateRefs: [{name: "+secret+"}]}")
	}
	policy := func(service string) string {
		return object("BackendTLSPolicy", service, `targetRefs: [{group: "", kind: Service, name: `+service+"}], validation: {hostname: inner.test, "+caRefs+"}")
	}
	r.apply(t, "termination-secret", secret(t, "safe", ca.issue(t, "safe.test")))
	r.apply(t, "termination", ca.configMap("ca"), secret(t, "wrong", ca.issue(t, "wrong.test")), safe.service(), wrong.service(), rest.service(),
		strings.Replace(gateway("termination", terminate("safe", "safe"), terminate("wrong", "wrong"), terminate("broken", "missing"), listener("rest", "TLS", port, "tls: {mode: Passthrough}")),
			"listeners:", "tls: {frontend: {default: {validation: {"+caRefs+"}}}}, listeners:", 1),
		route("TLSRoute", "safe", "termination/safe", "safe"), route("TLSRoute", "wrong", "termination/wrong", "wrong"), route("TLSRoute", "broken", "termination/rest", "rest"),
		policy("safe"), policy("wrong"))
	known := func(name string) client {
		c := ca.client(port, name)
		c.tls.Certificates = []tls.Certificate{*ca.issue(t, "client.test").TLS()}
		return c
	}
	held := known("safe.test").hold(t, "safe")

	before := safe.accepted.Load()
	for what, c := range map[string]client{
		"a client without a certificate":       ca.client(port, "safe.test"),
		"a backend with the wrong certificate": known("wrong.test"),
		"a listener without a certificate":     known("broken.test"),
		"a client that does not use TLS":       {port: port, header: "HELO example.com\r\n"},
	} {
		if got := c.result(t); got != "closed" {
			t.Errorf("%s: reached %s", what, got)
		}
	}
	if n := safe.accepted.Load() - before + rest.accepted.Load(); n > 0 {
		t.Errorf("rejected clients caused %d connections to backends", n)
	}

	renewed := ca.issue(t, "safe.test")
	r.apply(t, "termination-secret", secret(t, "safe", renewed))
	wait.For(t, "the certificate is renewed", func() error {
		s := known("safe.test").hold(t, "safe")
		defer s.Close()
		if got := s.Conn.(*tls.Conn).ConnectionState().PeerCertificates[0]; !got.Equal(renewed.Cert) {
			return fmt.Errorf("the listener still presents certificate %s", got.SerialNumber)
		}
		return nil
	})
	held.expectOpen(t)
}
