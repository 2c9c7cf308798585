package auth_test

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"encoding/base64"
	"fmt"
	"testing"

	"aether.io/aether/internal/envoy/auth"
	"aether.io/aether/test/framework/must"
)

func TestReadKeyToleratesCommonMistakes(t *testing.T) {
	modulus := must.Get(rsa.GenerateKey(rand.Reader, 2048))(t).PublicKey
	var onCurve *ecdsa.PublicKey
	var x, y []byte
	for len(x) == 0 || x[0] != 0 {
		onCurve = &must.Get(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))(t).PublicKey
		both := must.Get(onCurve.Bytes())(t)
		x, y = both[1:33], both[33:]
	}
	signed := func(number []byte) []byte { return append([]byte{0}, number...) }
	for _, encoding := range []*base64.Encoding{base64.RawURLEncoding, base64.URLEncoding, base64.StdEncoding} {
		encode := encoding.EncodeToString
		for text, want := range map[string]interface{ Equal(crypto.PublicKey) bool }{
			fmt.Sprintf(`{"kty": "RSA", "e": "AQAB", "n": %q, "x5c": ["?"], "x5t": "?"}`, encode(modulus.N.Bytes())): &modulus,
			fmt.Sprintf(`{"kty": "RSA", "e": "AQAB", "n": %q, "kid": null}`, encode(signed(modulus.N.Bytes()))):      &modulus,
			fmt.Sprintf(`{"kty": "EC", "crv": "P-256", "x": %q, "y": %q}`, encode(x[1:]), encode(signed(y))):         onCurve,
		} {
			if got, err := auth.ReadKey([]byte(text)); err != nil || !want.Equal(got.Key) {
				t.Errorf("%s: got %v, %v", text, got.Key, err)
			}
		}
	}
}
