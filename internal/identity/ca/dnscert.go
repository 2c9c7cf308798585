package ca

import (
	"crypto"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"time"

	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/process/logkey"
)

// DNSCertificate provides an in-memory server certificate for a DNS name, for clients that verify hostnames,
// such as the API server. The certificate has no SPIFFE ID, so it cannot authenticate on the discovery
// channel.
type DNSCertificate struct {
	a      *Authority
	name   string
	cached serverCertificate
}

// DNSCertificate returns a certificate source for dnsName. The certificate is issued on first use.
func (a *Authority) DNSCertificate(dnsName string) *DNSCertificate {
	return &DNSCertificate{a: a, name: dnsName}
}

// Certificate returns the current certificate, renewing it at half of its lifetime or when the issuer
// changes. If renewal fails, the old certificate is returned until it expires. The error wraps
// svid.ErrUnusable if there is no CA, or ErrUnverified if the CA may not issue for the name.
func (n *DNSCertificate) Certificate() (*tls.Certificate, error) {
	n.cached.mu.Lock()
	defer n.cached.mu.Unlock()
	return n.cached.get(n.a.serverIssuer(), n.a.cfg.Now(), func(by *issuer, now time.Time) (*tls.Certificate, error) {
		cert, err := by.issueDNS(n.name, n.a.cfg.SVIDTTL, now)
		if err == nil {
			n.a.cfg.Log.Info("server certificate issued", logkey.Identity, n.name, logkey.NotAfter, cert.Leaf.NotAfter)
		}
		return cert, err
	})
}

// Roots returns the CA certificates that clients should trust, including both CAs of a rotation.
func (n *DNSCertificate) Roots() svid.Bundle { return n.a.Roots() }

// Changed returns a channel that is closed when the roots or the issuer next change.
func (n *DNSCertificate) Changed() <-chan struct{} { return n.a.Changed() }

// issueDNS issues a certificate for a DNS name. It verifies the result, because an external CA may
// have name constraints that exclude the name.
func (i *issuer) issueDNS(name string, ttl time.Duration, now time.Time) (*tls.Certificate, error) {
	return serverCertificateFor(i, name, now, func(is *issuer, key crypto.PublicKey) (*x509.Certificate, error) {
		leaf, err := is.create(&x509.Certificate{DNSNames: []string{name}, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}}, key, ttl, now)
		if err != nil {
			return nil, err
		}
		if _, err := leaf.Verify(x509.VerifyOptions{
			DNSName: name, Roots: svid.NewBundle(is.root()).Pool(), Intermediates: is.intermediates(), CurrentTime: now,
		}); err != nil {
			return nil, fmt.Errorf("%w: %w", ErrUnverified, err)
		}
		return leaf, nil
	})
}
