// Package keypair creates self-signed and CA-signed certificates for tests, each with a new key.
package keypair

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"math"
	"math/big"
	"testing"
	"time"

	"aether.io/aether/test/framework/must"
)

// Pair is a certificate and its key.
type Pair struct {
	Cert *x509.Certificate
	Key  crypto.Signer
}

// New creates a key and a certificate from the template, signed by the given pair or self-signed if it
// is nil. The serial number defaults to a random value, NotBefore to one hour ago and NotAfter to 24
// hours from now.
func New(t testing.TB, template *x509.Certificate, issuer *Pair) *Pair {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	return WithKey(t, key, template, issuer)
}

// WithKey is like [New] for an existing key.
func WithKey(t testing.TB, key crypto.Signer, template *x509.Certificate, issuer *Pair) *Pair {
	t.Helper()
	p := &Pair{Key: key}
	if issuer == nil {
		issuer = &Pair{Cert: template, Key: key}
	}
	p.Cert = issuer.Sign(t, template, key.Public())
	return p
}

// Keys returns a new key of each type that certificates commonly have, by the name of the type.
func Keys(t testing.TB) map[string]crypto.Signer {
	t.Helper()
	_, edwards, err := ed25519.GenerateKey(rand.Reader)
	must.NoError(t, err)
	keys := map[string]crypto.Signer{"ed25519": edwards, "rsa": must.Get(rsa.GenerateKey(rand.Reader, 2048))(t)}
	for name, curve := range map[string]elliptic.Curve{"p256": elliptic.P256(), "p384": elliptic.P384(), "p521": elliptic.P521()} {
		keys[name] = must.Get(ecdsa.GenerateKey(curve, rand.Reader))(t)
	}
	return keys
}

// Authority creates a CA, signed by the given pair or self-signed if it is nil.
func Authority(t testing.TB, name string, issuer *Pair) *Pair {
	t.Helper()
	return New(t, &x509.Certificate{
		Subject: pkix.Name{CommonName: name}, IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign,
	}, issuer)
}

// Sign issues a certificate for an existing public key, with the same defaults as [New].
func (p *Pair) Sign(t testing.TB, template *x509.Certificate, pub crypto.PublicKey) *x509.Certificate {
	t.Helper()
	filled := *template
	if filled.SerialNumber == nil {
		n, err := rand.Int(rand.Reader, big.NewInt(math.MaxInt64))
		if err != nil {
			t.Fatal(err)
		}
		filled.SerialNumber = n
	}
	if filled.NotBefore.IsZero() {
		filled.NotBefore = time.Now().Add(-time.Hour)
	}
	if filled.NotAfter.IsZero() {
		filled.NotAfter = time.Now().Add(24 * time.Hour)
	}
	der, err := x509.CreateCertificate(rand.Reader, &filled, p.Cert, pub, p.Key)
	if err != nil {
		t.Fatal(err)
	}
	cert, err := x509.ParseCertificate(der)
	if err != nil {
		t.Fatal(err)
	}
	return cert
}

// TLS returns the pair as a tls.Certificate.
func (p *Pair) TLS() *tls.Certificate {
	return &tls.Certificate{Certificate: [][]byte{p.Cert.Raw}, PrivateKey: p.Key, Leaf: p.Cert}
}

// Pool returns a pool that contains only this certificate.
func (p *Pair) Pool() *x509.CertPool {
	pool := x509.NewCertPool()
	pool.AddCert(p.Cert)
	return pool
}

// CertPEM returns the PEM-encoded certificate.
func (p *Pair) CertPEM() []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: p.Cert.Raw})
}

// KeyDER returns the key as PKCS #8 DER.
func (p *Pair) KeyDER(t testing.TB) []byte {
	t.Helper()
	der, err := x509.MarshalPKCS8PrivateKey(p.Key)
	if err != nil {
		t.Fatal(err)
	}
	return der
}

// KeyPEM returns the key as PKCS #8 PEM.
func (p *Pair) KeyPEM(t testing.TB) []byte {
	t.Helper()
	return pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: p.KeyDER(t)})
}
