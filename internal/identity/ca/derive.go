package ca

import (
	"crypto/hkdf"
	"crypto/sha256"
	"crypto/x509"
	"fmt"

	"aether.io/aether/internal/identity/svid"
)

// Derive derives a 32-byte key from the current CA key and purpose using HKDF. Replicas with the same
// CA get the same key, and each purpose gets a different one. The result does not reveal the CA key.
// It returns svid.ErrUnusable if no CA is loaded.
func (a *Authority) Derive(purpose string) ([]byte, error) {
	is := a.current()
	if is == nil {
		return nil, fmt.Errorf("derive a key: %w: no CA is loaded", svid.ErrUnusable)
	}
	der, err := x509.MarshalPKCS8PrivateKey(is.key)
	if err != nil {
		return nil, fmt.Errorf("derive a key: %w", err)
	}
	return hkdf.Key(sha256.New, der, nil, purpose, 32)
}
