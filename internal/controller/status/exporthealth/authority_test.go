package exporthealth

import (
	"crypto/x509"
	"testing"
	"time"

	"aether.io/aether/test/framework/keypair"
)

// authority returns a PEM CA certificate that expires after the given duration.
func authority(t *testing.T, valid time.Duration) string {
	t.Helper()
	now := time.Now()
	return string(keypair.New(t, &x509.Certificate{IsCA: true, BasicConstraintsValid: true, NotBefore: now.Add(-24 * time.Hour), NotAfter: now.Add(valid)}, nil).CertPEM())
}
