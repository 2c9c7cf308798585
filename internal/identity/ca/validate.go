package ca

import (
	"crypto/x509"
	"fmt"
	"time"

	"aether.io/aether/internal/identity/svid"
)

// Validate checks stored material as an Authority does when it loads it. It returns the chain of the
// current CA, root last. The chain is also returned with ErrExpired.
func Validate(m Material, trustDomain string, now time.Time) ([]*x509.Certificate, error) {
	td, err := svid.ParseTrustDomain(trustDomain)
	if err != nil {
		return nil, err
	}
	s, err := parseMaterial(m, td, now)
	if err != nil {
		return nil, err
	}
	if s.target().expired(now) {
		return s.current.chain, fmt.Errorf("%w at %s", ErrExpired, s.target().notAfter.UTC().Format(time.RFC3339))
	}
	return s.current.chain, nil
}
