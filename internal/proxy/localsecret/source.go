package localsecret

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"time"

	"aether.io/aether/internal/discovery/identity"
	"aether.io/aether/internal/identity/svid"
)

// Source supplies the proxy's certificates for the mesh.
type Source interface {
	// Current returns the newest credentials.
	Current() Credentials
	// Changed returns a channel that is closed at the next change.
	Changed() <-chan struct{}
}

// Credentials are an SVID and the roots that verify peers. With the zero value, Envoy keeps its current ones.
type Credentials struct {
	Certificate *tls.Certificate
	Roots       svid.Bundle
	Revoked     bool // Envoy must stop using its current SVID
}

// BuiltIn is the Source for the built-in CA. It supplies the SVID of the discovery channel.
type BuiltIn struct{ *identity.Source }

// Current implements Source.
func (b BuiltIn) Current() Credentials {
	own := b.Source.Current()
	if own == nil {
		return Credentials{}
	}
	return Credentials{Certificate: new(own.Certificate()), Roots: b.PeerRoots()}
}

// placeholder returns credentials that trust no peer, and that no peer trusts. A cluster whose secrets are
// missing would stay warming, and delay the configuration of backends outside the mesh.
func placeholder() (Credentials, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return Credentials{}, fmt.Errorf("generate private key: %w", err)
	}
	template := &x509.Certificate{Subject: pkix.Name{CommonName: "no SVID"}, NotBefore: time.Now(), NotAfter: time.Now().AddDate(10, 0, 0)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return Credentials{}, fmt.Errorf("create placeholder certificate: %w", err)
	}
	cert, err := x509.ParseCertificate(der)
	if err != nil {
		return Credentials{}, fmt.Errorf("parse placeholder certificate: %w", err)
	}
	return Credentials{Certificate: &tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}, Roots: svid.NewBundle(cert)}, nil
}
