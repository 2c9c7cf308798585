package ca

import (
	"crypto"
	"crypto/hkdf"
	"crypto/sha256"
	"crypto/x509"
	"fmt"

	"aether.io/aether/internal/identity/svid"
)

// Derive derives a 32-byte key for purpose from each CA key that this replica has, using HKDF. Encrypt
// with the first key, and try all of them to decrypt. Replicas get the same keys, each purpose gets
// different ones, and none reveals a CA key. It returns svid.ErrUnusable if no CA is loaded.
//
// The first key changes once during a rotation. Data must be encrypted again before the rotation ends.
func (a *Authority) Derive(purpose string) ([][]byte, error) {
	var keys [][]byte
	for _, from := range a.current().keys {
		key, err := derive(from, purpose)
		if err != nil {
			return nil, err
		}
		keys = append(keys, key)
	}
	if len(keys) == 0 {
		return nil, fmt.Errorf("derive a key: %w: no CA is loaded", svid.ErrUnusable)
	}
	return keys, nil
}

func derive(from crypto.Signer, purpose string) ([]byte, error) {
	der, err := x509.MarshalPKCS8PrivateKey(from)
	if err != nil {
		return nil, fmt.Errorf("derive a key: %w", err)
	}
	return hkdf.Key(sha256.New, der, nil, purpose, 32)
}
