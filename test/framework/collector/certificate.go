package collector

import (
	"crypto/x509"
	"testing"

	"aether.io/aether/test/framework/keypair"
)

// Certificate returns a server certificate for the DNS name, its key and the new CA certificate that
// signed it, all PEM-encoded.
func Certificate(t *testing.T, name string) (cert, key, ca []byte) {
	t.Helper()
	authority := keypair.Authority(t, "collector CA", nil)
	own := keypair.New(t, &x509.Certificate{
		DNSNames: []string{name}, KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
	}, authority)
	return own.CertPEM(), own.KeyPEM(t), authority.CertPEM()
}
