package auth

import (
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/rsa"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/go-jose/go-jose/v4"

	"aether.io/aether/internal/model/abridge"
)

const (
	// maxKeysSize limits a key set, in bytes. Each route scope that uses the set holds a copy.
	maxKeysSize = 64 << 10
	// minRSABits is the size that RFC 7518, 3.3 requires.
	minRSABits = 2048
	// maxSkipped limits the keys that a message describes.
	maxSkipped = 3
)

// ParseKeys validates a JSON Web Key Set, and returns its signature keys with only the members that Envoy
// reads. It rejects private and symmetric keys, because Envoy shows key sets in its configuration dump.
// It skips other unusable keys (RFC 7517, 5), and describes them in the warning.
func ParseKeys(jwks []byte) (keys, warning string, err error) {
	if len(jwks) > maxKeysSize {
		return "", "", fmt.Errorf("has %d bytes, but the limit is %d", len(jwks), maxKeysSize)
	}
	var in struct {
		Keys []json.RawMessage `json:"keys"`
	}
	if json.Unmarshal(jwks, &in) != nil { // the parser's errors quote the input
		return "", "", errors.New(`must be a JSON Web Key Set of the form {"keys": [...]}`)
	}
	var out jose.JSONWebKeySet
	var skipped []string
	for i, text := range in.Keys {
		key, err := ReadKey(text)
		switch {
		case err == nil && !key.IsPublic():
			return "", "", fmt.Errorf("key %d is a private or symmetric key; list only public keys", i)
		case key.Use != "" && key.Use != "sig":
			continue
		case err != nil:
			skipped = append(skipped, fmt.Sprintf("key %d is not a valid RSA, P-256, P-384, P-521 or Ed25519 key", i))
			continue
		}
		if err := checkKey(key); err != nil {
			skipped = append(skipped, fmt.Sprintf("key %d: %v", i, err))
			continue
		}
		out.Keys = append(out.Keys, jose.JSONWebKey{Key: key.Key, KeyID: key.KeyID, Algorithm: key.Algorithm})
	}
	if len(skipped) > 0 {
		reasons := abridge.Names(skipped, maxSkipped)
		if len(out.Keys) == 0 {
			return "", "", fmt.Errorf("has no usable key: %s", reasons)
		}
		warning = "unusable keys are skipped: " + reasons
	}
	if len(out.Keys) == 0 {
		return "", "", errors.New(`has no signature key in its list "keys"`)
	}
	text, err := json.Marshal(out)
	if err != nil {
		return "", "", fmt.Errorf("encode the keys: %w", err)
	}
	return string(text), warning, nil
}

// checkKey rejects the keys that Envoy would reject or silently ignore.
func checkKey(key jose.JSONWebKey) error {
	var algorithms []string
	switch k := key.Key.(type) {
	case *rsa.PublicKey:
		if k.N.BitLen() < minRSABits || k.N.Bit(0) == 0 || k.E != 3 && k.E != 65537 {
			return fmt.Errorf("an RSA key needs an odd modulus of at least %d bits, and the exponent 3 or 65537", minRSABits)
		}
		algorithms = []string{"RS256", "RS384", "RS512", "PS256", "PS384", "PS512"}
	case *ecdsa.PublicKey:
		algorithms = []string{map[int]string{256: "ES256", 384: "ES384", 521: "ES512"}[k.Params().BitSize]}
	case ed25519.PublicKey:
		algorithms = []string{"EdDSA"}
	}
	if key.Algorithm != "" && !slices.Contains(algorithms, key.Algorithm) {
		return fmt.Errorf("alg must be absent or one of %v for this type of key", algorithms)
	}
	return nil
}
