package authpolicy

import (
	"fmt"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/envoy/auth"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/routepolicy"
)

func (c *compiler) token(spec *configv1.JWTAuth) *auth.Token {
	if spec == nil {
		return nil
	}
	out := &auth.Token{Header: c.tokenHeader(), Cookie: spec.FromCookie, AllowPreflights: spec.AllowPreflights, Claims: c.claims("spec.jwt", spec.JWTClaims)}
	if spec.FromCookie != "" && c.policy.Spec.OIDC != nil { // with a session, the cookie would reach the backend unverified
		c.reject("spec.jwt.fromCookie", "cannot be combined with oidc")
	}
	for i, p := range spec.Providers {
		out.Providers = append(out.Providers, auth.Provider{
			Issuer: string(p.Issuer), Audiences: texts(p.Audiences), Keys: c.keys(providerPath(i)+".keys", p.Keys),
			Discovery: c.discovery(providerPath(i), p.Issuer, p.IssuerDiscovery, p.Keys == configv1.JWTKeys{}),
		})
	}
	return out
}

func providerPath(i int) string { return fmt.Sprintf("spec.jwt.providers[%d]", i) }

func (c *compiler) keys(path string, spec configv1.JWTKeys) (out auth.Keys) {
	parse := func(jwks []byte) error {
		keys, warning, err := auth.ParseKeys(jwks)
		out.Local = keys
		if warning != "" {
			c.warnings = append(c.warnings, at(path, condition.Problem{Reason: routepolicy.ReasonSkippedKeys, Message: warning}))
		}
		return err
	}
	switch {
	case spec.Remote != nil:
		out.Remote = c.endpoint(path+".remote", "url", *spec.Remote)
	case spec.ConfigMapRef != nil:
		c.configMap(path+".configMapRef", *spec.ConfigMapRef, configv1.JWKSKey, parse)
	case spec.Inline != "":
		if err := parse([]byte(spec.Inline)); err != nil {
			c.reject(path+".inline", "%v", err)
		}
	}
	return out
}

func (c *compiler) claims(path string, spec configv1.JWTClaims) (out auth.Claims) {
	for _, r := range spec.RequiredClaims {
		out.Required = append(out.Required, auth.RequiredClaim{Path: auth.ClaimPath(string(r.Claim)), Values: texts(r.Values), Match: auth.ClaimMatch(r.Match)})
	}
	seen := map[string]bool{}
	for i, h := range spec.ClaimHeaders {
		path := fmt.Sprintf("%s.claimHeaders[%d].header", path, i)
		name := c.identityHeader(path, h.Header)
		if seen[name] {
			c.reject(path, "%s is listed more than once", name)
		}
		seen[name] = true
		out.Headers = append(out.Headers, auth.ClaimHeader{Path: auth.ClaimPath(string(h.Claim)), Header: name, Join: h.ListFormat == configv1.JWTListCommaSeparated})
	}
	return out
}
