package ca

import (
	"crypto"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/hex"
	"fmt"
	"net/url"
	"time"

	"aether.io/aether/internal/identity/svid"
)

// backdate is subtracted from the NotBefore of a leaf, so that peers with a slower clock accept it.
const backdate = time.Hour

// sign issues an SVID. The public key is the only value that comes from the client's CSR.
func (i *issuer) sign(req svid.Request, ttl time.Duration, now time.Time) (*x509.Certificate, error) {
	tmpl := &x509.Certificate{
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
		URIs:        []*url.URL{req.ID.URL()}, // the SAN extension is critical because the subject is empty
	}
	if !req.Pod.IsZero() {
		ext, err := svid.MarshalPod(req.Pod)
		if err != nil {
			return nil, err
		}
		tmpl.ExtraExtensions = []pkix.Extension{ext}
	}
	return i.create(tmpl, req.PublicKey, ttl, now)
}

// create issues a leaf certificate that expires no later than the issuer. tmpl supplies the names and
// extended key usages.
func (i *issuer) create(tmpl *x509.Certificate, key crypto.PublicKey, ttl time.Duration, now time.Time) (*x509.Certificate, error) {
	var err error
	if tmpl.SubjectKeyId, err = keyID(key); err != nil {
		return nil, err
	}
	tmpl.NotBefore, tmpl.NotAfter = now.Add(-backdate), now.Add(ttl)
	if tmpl.NotAfter.After(i.notAfter) {
		tmpl.NotAfter = i.notAfter
	}
	tmpl.SerialNumber = newSerial()
	tmpl.BasicConstraintsValid = true // CA:FALSE
	tmpl.KeyUsage = x509.KeyUsageDigitalSignature
	tmpl.AuthorityKeyId = i.keyID
	der, err := x509.CreateCertificate(rand.Reader, tmpl, i.chain[0], key, i.key)
	if err != nil {
		return nil, fmt.Errorf("create certificate: %w", err)
	}
	leaf, err := x509.ParseCertificate(der)
	if err != nil {
		return nil, fmt.Errorf("parse issued certificate: %w", err)
	}
	return leaf, nil
}

// issued returns the leaf with its intermediates and metadata.
func (i *issuer) issued(leaf *x509.Certificate) svid.Issued {
	chain := [][]byte{leaf.Raw}
	for _, c := range i.chain[:len(i.chain)-1] {
		chain = append(chain, c.Raw)
	}
	return svid.Issued{
		Chain:    chain,
		NotAfter: leaf.NotAfter,
		Serial:   fmt.Sprintf("%032x", leaf.SerialNumber),
		KeyID:    hex.EncodeToString(i.keyID),
	}
}
