package ca

import (
	"bytes"
	"context"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"math/big"
	"net/url"
	"time"

	"aether.io/aether/internal/identity/svid"
)

// Errors that a store returns.
var (
	// ErrAbsent is returned by Load if no CA is stored.
	ErrAbsent = errors.New("CA not found")
	// ErrExists is returned by Create if a CA is already stored.
	ErrExists = errors.New("CA already exists")
	// ErrConflict is returned by a write if the stored value changed after it was read.
	ErrConflict = errors.New("the stored CA or its rotation state has changed")
)

// Errors for an invalid stored CA.
var (
	ErrMalformed   = errors.New("CA does not parse")
	ErrKeyMismatch = errors.New("CA key does not match the certificate")
	ErrNotCA       = errors.New("certificate is not a CA certificate")
	ErrExpired     = errors.New("CA has expired")
	ErrNotYetValid = errors.New("CA is not valid yet")
	ErrUnverified  = errors.New("certificates issued by the CA fail verification")
	ErrExposed     = errors.New("CA key is accessible to other users")
)

// Store persists the CA and shares it between controller replicas.
type Store interface {
	// Load returns the material, or ErrAbsent.
	Load(ctx context.Context) (Material, error)
	// Create stores the material atomically. If a CA exists, it changes nothing and returns ErrExists.
	Create(ctx context.Context, m Material) error
}

// Updater replaces the stored CA.
type Updater interface {
	// Update stores the certificates and keys of m atomically. It returns ErrConflict unless the
	// stored version is still m.Version.
	Update(ctx context.Context, m Material) error
}

// Material is the stored form of a CA: the values of its Secret. It omits ca.crt, because trusting that root
// would trust everything else that it has issued. It is redacted when printed, logged or encoded.
type Material struct {
	Cert []byte // tls.crt, PEM: the issuing certificate, then its chain
	Key  []byte // tls.key, PEM

	// The CA that a rotation is introducing, if any.
	NextCert, NextKey []byte
	// NextReplaces is the ID of the CA that NextCert was generated to replace. If Cert is a different CA,
	// an operator has replaced it since, and the next CA is ignored.
	NextReplaces []byte

	Request []byte // a JSON-encoded Request, if any; the controller only writes it back after a deletion
	Version string // identifies the stored version for Update
}

// Entries returns the certificates and keys of m by their names in the Secret or directory.
func (m *Material) Entries() map[string]*[]byte {
	return map[string]*[]byte{
		certFile: &m.Cert, keyFile: &m.Key,
		"next.crt": &m.NextCert, nextKeyFile: &m.NextKey, "next.replaces": &m.NextReplaces,
	}
}

// Equal reports whether m and o contain the same certificates and keys.
func (m Material) Equal(o Material) bool {
	return maps.EqualFunc(m.Entries(), o.Entries(), func(a, b *[]byte) bool { return bytes.Equal(*a, *b) })
}

// Format writes "REDACTED" for every verb.
func (m Material) Format(f fmt.State, _ rune) { _, _ = f.Write([]byte("REDACTED")) }

// MarshalText returns "REDACTED".
func (m Material) MarshalText() ([]byte, error) { return []byte("REDACTED"), nil }

// LogValue returns "REDACTED".
func (m Material) LogValue() slog.Value { return slog.StringValue("REDACTED") }

func parseChain(text []byte) ([]*x509.Certificate, error) {
	var chain []*x509.Certificate
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if block.Type != "CERTIFICATE" {
			return nil, fmt.Errorf("%w: unexpected PEM block %q in the certificate chain", ErrMalformed, block.Type)
		}
		cert, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return nil, fmt.Errorf("%w: %w", ErrMalformed, err)
		}
		chain = append(chain, cert)
	}
	if len(chain) == 0 {
		return nil, fmt.Errorf("%w: no certificate", ErrMalformed)
	}
	return chain, nil
}

// parseKey parses the first PKCS#8, SEC 1 or PKCS#1 private key. Its errors never contain key
// material.
func parseKey(text []byte) (crypto.Signer, error) {
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		var key any
		var err error
		switch block.Type {
		case "PRIVATE KEY":
			key, err = x509.ParsePKCS8PrivateKey(block.Bytes)
		case "EC PRIVATE KEY":
			key, err = x509.ParseECPrivateKey(block.Bytes)
		case "RSA PRIVATE KEY":
			key, err = x509.ParsePKCS1PrivateKey(block.Bytes)
		default:
			continue // openssl writes EC PARAMETERS before the key
		}
		signer, ok := key.(crypto.Signer)
		if err != nil || !ok {
			return nil, fmt.Errorf("%w: PEM block %q does not contain a supported private key", ErrMalformed, block.Type)
		}
		return signer, nil
	}
	return nil, fmt.Errorf("%w: no private key", ErrMalformed)
}

// generatedName is the common name of every CA that a controller creates.
const generatedName = "Aether discovery CA"

// rootBackdate returns how long before its creation a generated CA becomes valid. It exceeds the backdating
// of a leaf, because a CA is not issued again after the clock is set back.
func rootBackdate(lifetime time.Duration) time.Duration { return min(lifetime/2, 30*24*time.Hour) }

// rootStart returns the NotBefore of a new CA. It follows those of the CAs that it replaces, because clients
// take the root that starts later for the newer one.
func rootStart(lifetime time.Duration, now time.Time, replaced []*certificates) time.Time {
	start := now.Add(-rootBackdate(lifetime))
	for _, c := range replaced {
		if next := c.root().NotBefore.Add(time.Second); next.After(start) {
			start = next
		}
	}
	if start.After(now) {
		return now
	}
	return start
}

// renewAt returns when two thirds of a generated CA's lifetime have passed. The certificate does not show
// its backdating, so that counts as lifetime unless the CA fits the configured one.
func (c *certificates) renewAt(configured time.Duration) time.Time {
	lifetime := c.notAfter.Sub(c.root().NotBefore)
	if extra := lifetime - configured; extra > 0 && extra <= rootBackdate(configured)+time.Second {
		lifetime = configured
	}
	return c.notAfter.Add(-lifetime / 3)
}

// create generates a self-signed CA with a P-256 key, to replace the given CAs.
func create(td svid.TrustDomain, lifetime time.Duration, now time.Time, replaced ...*certificates) (Material, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return Material{}, fmt.Errorf("generate CA key: %w", err)
	}
	id, err := keyID(key.Public())
	if err != nil {
		return Material{}, err
	}
	serial := newSerial()
	tmpl := &x509.Certificate{
		SerialNumber: serial,
		// All generated CAs share a common name, so the serial number makes the subject unique.
		Subject:               pkix.Name{CommonName: generatedName, SerialNumber: serial.Text(16)},
		NotBefore:             rootStart(lifetime, now, replaced),
		NotAfter:              now.Add(lifetime),
		BasicConstraintsValid: true,
		IsCA:                  true,
		MaxPathLenZero:        true,
		KeyUsage:              x509.KeyUsageCertSign | x509.KeyUsageCRLSign,
		SubjectKeyId:          id,
		URIs:                  []*url.URL{td.ID().URL()}, // X509-SVID section 4.2
	}
	der, err := x509.CreateCertificate(rand.Reader, tmpl, tmpl, key.Public(), key)
	if err != nil {
		return Material{}, fmt.Errorf("sign CA: %w", err)
	}
	keyDER, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return Material{}, fmt.Errorf("encode CA key: %w", err)
	}
	return Material{
		Cert: pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}),
		Key:  pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: keyDER}),
	}, nil
}

// newSerial returns a random, nonzero 128-bit serial number.
func newSerial() *big.Int {
	var b [16]byte
	for {
		_, _ = rand.Read(b[:]) // does not fail
		if n := new(big.Int).SetBytes(b[:]); n.Sign() > 0 {
			return n
		}
	}
}

// keyID returns the leftmost 160 bits of the SHA-256 hash of the SubjectPublicKeyInfo. RFC 5280
// section 4.2.1.2 does not mandate a method.
func keyID(pub crypto.PublicKey) ([]byte, error) {
	spki, err := x509.MarshalPKIXPublicKey(pub)
	if err != nil {
		return nil, fmt.Errorf("encode public key: %w", err)
	}
	sum := sha256.Sum256(spki)
	return sum[:20], nil
}
