package svid

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rsa"
	"crypto/x509"
	"errors"
	"fmt"
)

// MaxCSR is the maximum size of a certificate request in bytes.
const MaxCSR = 64 << 10

// Accepted RSA modulus sizes in bits. The upper limit matches crypto/tls and bounds the cost of
// verification.
const minRSA, maxRSA = 2048, 8192

// Errors returned by ParseCSR and CheckKey.
var (
	// ErrCSR is returned for a certificate request that does not parse, or that does
	// not prove possession of its key.
	ErrCSR = errors.New("malformed certificate request")
	// ErrWeakKey is returned for keys other than P-256, P-384, RSA of 2048 to 8192 bits
	// and Ed25519.
	ErrWeakKey = errors.New("unsupported key type or size")
)

// ParseCSR validates a DER-encoded PKCS#10 request and returns its public key. No other field of the
// request may be trusted. It checks the key before the signature, so that an oversized key cannot
// force an expensive verification.
func ParseCSR(der []byte) (crypto.PublicKey, error) {
	if len(der) > MaxCSR {
		return nil, fmt.Errorf("%w: too large (%d bytes)", ErrCSR, len(der))
	}
	csr, err := x509.ParseCertificateRequest(der)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrCSR, err)
	}
	if err := CheckKey(csr.PublicKey); err != nil {
		return nil, err
	}
	if err := csr.CheckSignature(); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrCSR, err)
	}
	return csr.PublicKey, nil
}

// CheckKey returns ErrWeakKey if the public key's type or size is not supported.
func CheckKey(pub crypto.PublicKey) error {
	switch k := pub.(type) {
	case *ecdsa.PublicKey:
		if k.Curve == elliptic.P256() || k.Curve == elliptic.P384() {
			return nil
		}
		return fmt.Errorf("%w: curve %s", ErrWeakKey, k.Curve.Params().Name)
	case *rsa.PublicKey:
		if n := k.N.BitLen(); n < minRSA || n > maxRSA {
			return fmt.Errorf("%w: %d-bit RSA", ErrWeakKey, n)
		}
		return nil
	case ed25519.PublicKey:
		return nil
	}
	return fmt.Errorf("%w: %T", ErrWeakKey, pub)
}
