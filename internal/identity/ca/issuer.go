package ca

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"time"

	"aether.io/aether/internal/identity/svid"
)

// certificates is the public part of a CA. It is immutable.
type certificates struct {
	chain    []*x509.Certificate // the issuing certificate first, the root last
	id       string              // hash of the chain; unlike keyID, it changes when a CA is renewed with the same key
	keyID    []byte
	notAfter time.Time // earliest expiry in the chain
}

// newCertificates describes a chain, which must not be empty.
func newCertificates(chain []*x509.Certificate) (*certificates, error) {
	c := &certificates{chain: chain, keyID: chain[0].SubjectKeyId, notAfter: chain[0].NotAfter}
	hash := sha256.New()
	for _, cert := range chain {
		hash.Write(cert.Raw)
		if cert.NotAfter.Before(c.notAfter) {
			c.notAfter = cert.NotAfter
		}
	}
	c.id = hex.EncodeToString(hash.Sum(nil)[:16])
	if len(c.keyID) == 0 {
		var err error
		if c.keyID, err = keyID(chain[0].PublicKey); err != nil {
			return nil, fmt.Errorf("%w: %w", ErrMalformed, err)
		}
	}
	return c, nil
}

func (c *certificates) root() *x509.Certificate { return c.chain[len(c.chain)-1] }

// isGenerated reports whether a controller created the CA.
func (c *certificates) isGenerated() bool {
	return len(c.chain) == 1 && c.root().Subject.CommonName == generatedName
}

func (c *certificates) expired(now time.Time) bool { return !now.Before(c.notAfter) }

// certifies reports whether key is the private key of the issuing certificate.
func (c *certificates) certifies(key crypto.Signer) bool {
	pub, ok := key.Public().(interface{ Equal(crypto.PublicKey) bool })
	return ok && pub.Equal(c.chain[0].PublicKey)
}

// MarshalJSON encodes the chain as concatenated DER.
func (c *certificates) MarshalJSON() ([]byte, error) {
	var der []byte
	for _, cert := range c.chain {
		der = append(der, cert.Raw...)
	}
	return json.Marshal(der)
}

// UnmarshalJSON reverses MarshalJSON.
func (c *certificates) UnmarshalJSON(text []byte) error {
	var der []byte
	if err := json.Unmarshal(text, &der); err != nil {
		return err
	}
	chain, err := x509.ParseCertificates(der)
	if err != nil || len(chain) == 0 {
		return ErrMalformed
	}
	parsed, err := newCertificates(chain)
	if err == nil {
		*c = *parsed
	}
	return err
}

// issuer is a validated CA with its key. It is immutable.
type issuer struct {
	*certificates
	key crypto.Signer
}

// parse parses and validates a CA. It accepts an expired CA, whose key is still needed to decrypt data.
func parse(certPEM, keyPEM []byte, td svid.TrustDomain, now time.Time) (*issuer, error) {
	chain, err := parseChain(certPEM)
	if err != nil {
		return nil, err
	}
	key, err := parseKey(keyPEM)
	if err != nil {
		return nil, err
	}
	return newIssuer(chain, key, td, now)
}

// newIssuer validates a CA, which includes issuing and verifying a test certificate.
func newIssuer(chain []*x509.Certificate, key crypto.Signer, td svid.TrustDomain, now time.Time) (*issuer, error) {
	certs, err := newCertificates(chain)
	if err != nil {
		return nil, err
	}
	if !certs.certifies(key) {
		return nil, ErrKeyMismatch
	}
	if err := svid.CheckKey(key.Public()); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrMalformed, err)
	}
	for n, c := range chain {
		switch {
		case !c.BasicConstraintsValid || !c.IsCA || (c.KeyUsage != 0 && c.KeyUsage&x509.KeyUsageCertSign == 0):
			return nil, fmt.Errorf("%w: %s", ErrNotCA, c.Subject)
		case c.KeyUsage == 0 && n < len(chain)-1: // clients reject such an SVID chain (X509-SVID section 4.3)
			return nil, fmt.Errorf("%w: intermediate %s has no key usage; reissue it with keyCertSign", ErrNotCA, c.Subject)
		}
	}
	if err := certs.checkStart(now); err != nil {
		return nil, err
	}
	is := &issuer{certs, key}
	if is.expired(now) {
		return is, nil
	}
	if err := is.probe(td, now); err != nil {
		return nil, err
	}
	return is, nil
}

// checkStart returns ErrNotYetValid, naming the certificate, if the chain is not valid yet.
func (c *certificates) checkStart(now time.Time) error {
	for _, cert := range c.chain {
		if now.Before(cert.NotBefore) {
			return fmt.Errorf("%w: %s becomes valid at %s", ErrNotYetValid, cert.Subject, cert.NotBefore)
		}
	}
	return nil
}

// checkExpiry returns ErrExpired, naming the certificate, if the chain has expired.
func (c *certificates) checkExpiry(now time.Time) error {
	for _, cert := range c.chain {
		if !now.Before(cert.NotAfter) {
			return fmt.Errorf("%w: %s at %s", ErrExpired, cert.Subject, cert.NotAfter)
		}
	}
	return nil
}

// intermediates returns the certificates between a leaf and the root.
func (i *issuer) intermediates() *x509.CertPool {
	pool := x509.NewCertPool()
	for _, c := range i.chain[:len(i.chain)-1] {
		pool.AddCert(c)
	}
	return pool
}

// probe issues a throwaway certificate and verifies it for both server and client use. This detects
// broken chains and incompatible path lengths, name constraints or extended key usages.
func (i *issuer) probe(td svid.TrustDomain, now time.Time) error {
	id, err := svid.ForServiceAccount(td, "probe", "probe")
	if err != nil {
		return err
	}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return fmt.Errorf("generate probe key: %w", err)
	}
	leaf, err := i.sign(svid.Request{ID: id, PublicKey: key.Public()}, time.Minute, now)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrUnverified, err)
	}
	for _, usage := range []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth} {
		_, err := leaf.Verify(x509.VerifyOptions{
			Roots: svid.NewBundle(i.root()).Pool(), Intermediates: i.intermediates(),
			CurrentTime: now, KeyUsages: []x509.ExtKeyUsage{usage},
		})
		if err != nil {
			return fmt.Errorf("%w: %w", ErrUnverified, err)
		}
	}
	return nil
}

// stored is the parsed form of a Material.
type stored struct {
	material Material
	current  *issuer // tls.crt
	next     *issuer // nil unless next.crt is to replace current
}

func parseMaterial(m Material, td svid.TrustDomain, now time.Time) (*stored, error) {
	current, err := parse(m.Cert, m.Key, td, now)
	if err != nil {
		return nil, err
	}
	s := &stored{material: m, current: current}
	if len(m.NextCert) == 0 || len(m.NextReplaces) > 0 && string(m.NextReplaces) != current.id {
		return s, nil
	}
	if s.next, err = parse(m.NextCert, m.NextKey, td, now); err != nil {
		return nil, fmt.Errorf("next.crt and next.key: %w", err)
	}
	return s, nil
}

// target returns the CA that every client should end up with.
func (s *stored) target() *issuer {
	if s.next != nil {
		return s.next
	}
	return s.current
}

// settled returns the material that holds only the target CA.
func (s *stored) settled() Material {
	m := s.material
	if s.next != nil {
		m.Cert, m.Key = m.NextCert, m.NextKey
	}
	m.NextCert, m.NextKey, m.NextReplaces = nil, nil, nil
	return m
}
