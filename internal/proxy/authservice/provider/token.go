package provider

import (
	"errors"
	"slices"

	"github.com/golang-jwt/jwt/v5"
)

// ErrSignature means that a token is malformed, or that no key of the provider has signed it.
var ErrSignature = errors.New("no key of the issuer has signed the token")

// Algorithms returns the accepted signature algorithms, which all use public keys.
func Algorithms() []string {
	return []string{"RS256", "RS384", "RS512", "PS256", "PS384", "PS512", "ES256", "ES384", "ES512", "EdDSA"}
}

// signedToken is a token whose signature has not been verified.
type signedToken struct {
	method             jwt.SigningMethod
	keyID              string
	text               string // the encoded header and payload, exactly as they were signed
	payload, signature []byte
}

// parseToken accepts padded base64, as Envoy does. AWS load balancers issue such tokens, and sign the padding too.
func parseToken(text string) (signedToken, error) {
	parser := jwt.NewParser(jwt.WithPaddingAllowed())
	token, parts, err := parser.ParseUnverified(text, jwt.MapClaims{})
	if err != nil || !slices.Contains(Algorithms(), token.Method.Alg()) || token.Header["crit"] != nil { // RFC 7515, 4.1.11
		return signedToken{}, ErrSignature
	}
	t := signedToken{method: token.Method, text: parts[0] + "." + parts[1], signature: token.Signature}
	t.keyID, _ = token.Header["kid"].(string)
	if t.payload, err = parser.DecodeSegment(parts[1]); err != nil {
		return signedToken{}, ErrSignature
	}
	return t, nil
}
