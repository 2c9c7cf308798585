package ca_test

import (
	"crypto/elliptic"
	"crypto/x509"
	"errors"
	"net/url"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"aether.io/aether/internal/identity/ca"
	"aether.io/aether/internal/identity/svid"
)

const webhookHost = "aether-controller-webhook.aether-system.svc"

func TestDNSCertificateIsIssuedAndRenewed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := filepath.Join(t.TempDir(), "ca")
		a, _ := start(t, ca.Config{Store: ca.FileStore{Dir: dir}, Lifetime: 48 * time.Hour, SVIDTTL: 24 * time.Hour})
		n := a.DNSCertificate(webhookHost)
		synctest.Wait()
		first, err := n.Certificate()
		if err != nil {
			t.Fatal(err)
		}
		verify := func(leaf *x509.Certificate, usage x509.ExtKeyUsage) error {
			_, err := leaf.Verify(x509.VerifyOptions{DNSName: webhookHost, Roots: n.Roots().Pool(), CurrentTime: time.Now(), KeyUsages: []x509.ExtKeyUsage{usage}})
			return err
		}
		if err := verify(first.Leaf, x509.ExtKeyUsageServerAuth); err != nil {
			t.Error(err)
		}
		// The certificate must be unusable on the discovery channel: no SPIFFE ID and no clientAuth
		// usage.
		if err := verify(first.Leaf, x509.ExtKeyUsageClientAuth); err == nil {
			t.Error("the certificate is valid for client authentication")
		}
		if id, err := svid.PeerFromCertificate(domain(t), first.Leaf); err == nil {
			t.Errorf("the certificate has identity %s, want none", id)
		}
		advance(12*time.Hour - 2*time.Second)
		if again, err := n.Certificate(); err != nil || again != first {
			t.Errorf("renewed before half of the lifetime; error: %v", err)
		}
		advance(2 * time.Second)
		second, err := n.Certificate()
		if err != nil || second == first {
			t.Fatalf("not renewed at half of the lifetime; error: %v", err)
		}
		changed := n.Changed()
		put(t, dir, makeCA(t, nil, newKey(t, elliptic.P256()), nil).material(t))
		<-changed
		advanceTo(t, a, ca.StepSwitch)
		third, err := n.Certificate()
		if err != nil || third == second {
			t.Fatalf("not renewed after the CA changed; error: %v", err)
		}
		for _, leaf := range []*x509.Certificate{second.Leaf, third.Leaf} {
			if err := verify(leaf, x509.ExtKeyUsageServerAuth); err != nil {
				t.Errorf("verify against the current roots: %v", err)
			}
		}
	})
}

// If the CA's name constraints exclude the DNS name, issuing must fail instead of returning a
// certificate that API servers would reject.
func TestDNSCertificateRespectsNameConstraints(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "ca")
	put(t, dir, makeCA(t, nil, newKey(t, elliptic.P256()), func(c *x509.Certificate) {
		c.PermittedDNSDomains, c.PermittedDNSDomainsCritical = []string{"example.com"}, true
		c.URIs = []*url.URL{{Scheme: "spiffe", Host: "cluster.local"}}
	}).material(t))
	a, _ := start(t, ca.Config{Store: ca.FileStore{Dir: dir}})
	<-a.Ready()
	if _, err := a.DNSCertificate(webhookHost).Certificate(); !errors.Is(err, ca.ErrUnverified) {
		t.Errorf("got %v, want ErrUnverified", err)
	}
	if _, err := a.DNSCertificate("webhook.example.com").Certificate(); err != nil {
		t.Error(err)
	}
}

func TestNoCertificateWithoutACA(t *testing.T) {
	a, err := ca.New(ca.Config{Store: ca.FileStore{Dir: t.TempDir()}, TrustDomain: domain(t)})
	if err != nil {
		t.Fatal(err)
	}
	if cert, err := a.DNSCertificate(webhookHost).Certificate(); !errors.Is(err, svid.ErrUnusable) {
		t.Errorf("got %v, %v", cert, err)
	}
	if got := a.DNSCertificate(webhookHost).Roots(); !slices.Equal(got.Fingerprints(), []string{}) {
		t.Errorf("roots %v", got.Fingerprints())
	}
}
