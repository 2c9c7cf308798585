package provider

import (
	"errors"
	"testing"

	"github.com/go-jose/go-jose/v4"

	"aether.io/aether/test/framework/keypair"
	"aether.io/aether/test/framework/must"
)

// go-jose signs the tokens and golang-jwt verifies them, so the test does not compare a library with itself.
func TestSignatures(t *testing.T) {
	const payload = `{"sub":"ann"}`
	keys := keypair.Keys(t)
	var trusted keySet
	for _, key := range keys {
		trusted = append(trusted, jose.JSONWebKey{Key: key.Public()})
	}
	verify := func(key jose.SigningKey, options *jose.SignerOptions) ([]byte, error) {
		signed := must.Get(must.Get(jose.NewSigner(key, options))(t).Sign([]byte(payload)))(t)
		return (&Keys{local: &trusted}).VerifySignature(t.Context(), must.Get(signed.CompactSerialize())(t))
	}
	forged := keypair.Keys(t)
	for _, name := range Algorithms() {
		kind, special := map[string]string{"ES256": "p256", "ES384": "p384", "ES512": "p521", "EdDSA": "ed25519"}[name]
		if !special {
			kind = "rsa"
		}
		algorithm := jose.SignatureAlgorithm(name)
		if got, err := verify(jose.SigningKey{Algorithm: algorithm, Key: keys[kind]}, nil); err != nil || string(got) != payload {
			t.Errorf("%s: got %s, %v", name, got, err)
		}
		if _, err := verify(jose.SigningKey{Algorithm: algorithm, Key: forged[kind]}, nil); !errors.Is(err, ErrSignature) {
			t.Errorf("%s with another key: got %v", name, err)
		}
	}
	if _, err := verify(jose.SigningKey{Algorithm: jose.HS256, Key: make([]byte, 32)}, nil); !errors.Is(err, ErrSignature) {
		t.Errorf("a shared secret: got %v", err)
	}
	critical := (&jose.SignerOptions{}).WithCritical("extension").WithHeader("extension", 1)
	if _, err := verify(jose.SigningKey{Algorithm: jose.EdDSA, Key: keys["ed25519"]}, critical); !errors.Is(err, ErrSignature) {
		t.Errorf("an unknown critical header: got %v", err)
	}
}
