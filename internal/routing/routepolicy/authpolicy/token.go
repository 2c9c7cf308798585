package authpolicy

import (
	"fmt"
	"strings"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/envoy/auth"
)

func (c *compiler) token(spec *configv1.JWTAuth) *auth.Token {
	if spec == nil {
		return nil
	}
	out := &auth.Token{Header: c.tokenHeader(), Cookie: spec.FromCookie, Claims: c.claims("spec.jwt", spec.JWTClaims)}
	for i, p := range spec.Providers {
		out.Providers = append(out.Providers, auth.Provider{
			Issuer: string(p.Issuer), Audiences: texts(p.Audiences), Keys: c.keys(providerKeysPath(i), p.Keys),
		})
	}
	return out
}

func providerKeysPath(i int) string { return fmt.Sprintf("spec.jwt.providers[%d].keys", i) }

func (c *compiler) keys(path string, spec configv1.JWTKeys) (out auth.Keys) {
	parse := func(jwks []byte) (err error) {
		out.Local, err = auth.ParseKeys(jwks)
		return err
	}
	switch {
	case spec.Remote != nil:
		out.Remote = c.endpoint(path+".remote", *spec.Remote)
	case spec.ConfigMapRef != nil:
		c.configMap(path+".configMapRef", *spec.ConfigMapRef, configv1.JWKSKey, parse)
	default:
		if err := parse([]byte(spec.Inline)); err != nil {
			c.reject(path+".inline", "%v", err)
		}
	}
	return out
}

func (c *compiler) claims(path string, spec configv1.JWTClaims) (out auth.Claims) {
	for _, r := range spec.RequiredClaims {
		out.Required = append(out.Required, auth.RequiredClaim{Path: claimPath(r.Claim), Values: texts(r.Values)})
	}
	seen := map[string]bool{}
	for i, h := range spec.ClaimHeaders {
		path := fmt.Sprintf("%s.claimHeaders[%d].header", path, i)
		name := c.identityHeader(path, h.Header)
		if seen[name] {
			c.reject(path, "%s is listed more than once", name)
		}
		seen[name] = true
		out.Headers = append(out.Headers, auth.ClaimHeader{Path: claimPath(h.Claim), Header: name})
	}
	return out
}

// claimPath returns the keys that lead to a claim. A name that starts with a slash is a JSON Pointer.
func claimPath(name configv1.JWTClaimName) []string {
	pointer, nested := strings.CutPrefix(string(name), "/")
	if !nested {
		return []string{string(name)}
	}
	keys, unescape := strings.Split(pointer, "/"), strings.NewReplacer("~1", "/", "~0", "~")
	for i := range keys {
		keys[i] = unescape.Replace(keys[i])
	}
	return keys
}
