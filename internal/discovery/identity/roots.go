package identity

import (
	"crypto/x509"
	"slices"

	"github.com/spiffe/go-spiffe/v2/bundle/x509bundle"
	"github.com/spiffe/go-spiffe/v2/svid/x509svid"

	"aether.io/aether/internal/identity/svid"
)

// SetPushedRoots replaces the roots received from the controller over an authenticated stream. Until
// StreamEnded is called, no other roots are trusted. If they do not verify the current SVID, it is renewed.
func (s *Source) SetPushedRoots(pushed svid.Bundle) {
	own := s.Current()
	if !s.trust.push(pushed, fromStream) || own == nil || pushed.IsZero() {
		return
	}
	roots := x509bundle.FromX509Authorities(s.cfg.TrustDomain, pushed.Certificates())
	if _, _, err := x509svid.Verify(own.svid.Certificates, roots, x509svid.WithTime(s.cfg.Now())); err != nil {
		s.Renew()
	}
}

// RestorePushedRoots sets the roots that an earlier process received, unless this one has received any.
func (s *Source) RestorePushedRoots(stored svid.Bundle) { s.trust.push(stored, fromStore) }

// StreamEnded records that the pushed roots may become stale, so that the mounted file counts again.
func (s *Source) StreamEnded() { s.trust.streamEnded() }

// Roots returns the sorted SHA-256 fingerprints, in lowercase hex, of the mounted roots and of those
// pushed by the controller. It omits a pushed root that is not valid yet by this node's clock, so that a
// rotation waits before that CA signs.
func (s *Source) Roots() (mounted, pushed []string) {
	m, p := s.trust.bundles()
	now := s.cfg.Now()
	valid := slices.DeleteFunc(slices.Clone(p.Certificates()), func(c *x509.Certificate) bool { return now.Before(c.NotBefore) })
	return m.Fingerprints(), svid.NewBundle(valid...).Fingerprints()
}

// PeerRoots returns the roots that verify mesh pods and the registrar's clients. The mounted file counts
// only until the controller has sent roots, so that writing a ConfigMap does not create a CA.
func (s *Source) PeerRoots() svid.Bundle {
	mounted, pushed := s.trust.bundles()
	if pushed.IsZero() {
		return mounted
	}
	return pushed
}

// Credentials identifies the inputs that decide whether a TLS handshake succeeds. It is comparable.
type Credentials struct {
	roots  uint64
	issuer string
}

// Credentials returns a value that changes with the roots and with the issuer of the SVID. A failed
// handshake is then worth retrying at once.
func (s *Source) Credentials() Credentials {
	c := Credentials{roots: s.trust.generation()}
	if own := s.Current(); own != nil {
		c.issuer = own.IssuerKeyID()
	}
	return c
}
