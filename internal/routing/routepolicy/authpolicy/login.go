package authpolicy

import (
	"bytes"
	"cmp"
	"crypto/hkdf"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/envoy/auth"
	"aether.io/aether/internal/model/object"
)

const (
	openIDScope = "openid"
	// maxClientSecret limits a client secret, in bytes.
	maxClientSecret = 4096
	// cookieKeyPurpose is the key derivation label. Changing it ends all sessions.
	cookieKeyPurpose = "aether.io/oidc-cookie/v1"
)

func (c *compiler) login(spec *configv1.OIDCAuth) *auth.Login {
	if spec == nil {
		return nil
	}
	out := &auth.Login{
		Issuer: string(spec.Issuer), ClientID: string(spec.ClientID),
		AuthorizationEndpoint: string(spec.AuthorizationEndpoint), EndSessionEndpoint: string(spec.EndSessionEndpoint),
		TokenEndpoint: c.endpoint("spec.oidc.tokenEndpoint", spec.TokenEndpoint), Keys: c.keys("spec.oidc.keys", spec.Keys),
		ClientSecret: c.env.Name("client-secret"), CookieSecret: c.env.Name("cookie-key"),
		SecretInBody: spec.ClientAuthentication == configv1.OIDCClientPost, Scopes: texts(spec.Scopes),
		RedirectPath: cmp.Or(string(spec.RedirectPath), defaultRedirectPath), LogoutPath: cmp.Or(string(spec.LogoutPath), defaultLogoutPath),
		ForwardAccessToken: spec.ForwardAccessToken, Claims: c.claims("spec.oidc", spec.JWTClaims),
	}
	if !slices.Contains(out.Scopes, openIDScope) {
		out.Scopes = slices.Insert(out.Scopes, 0, openIDScope)
	}
	c.url("spec.oidc.authorizationEndpoint", spec.AuthorizationEndpoint)
	if spec.EndSessionEndpoint != "" {
		c.url("spec.oidc.endSessionEndpoint", spec.EndSessionEndpoint)
	}
	if out.RedirectPath == out.LogoutPath {
		c.reject("spec.oidc.logoutPath", "must differ from redirectPath")
	}
	c.secret("spec.oidc.secretRef", spec.SecretRef, configv1.OIDCClientSecretKey, func(value []byte) error {
		return c.publishSecrets(out, bytes.TrimSpace(value)) // a file or "echo" adds a line break
	})
	return out
}

// publishSecrets adds the client secret and the key of the session cookies to the policy's resources.
//
// Every controller replica must arrive at the same key, so it is derived from the client secret. The
// policy's UID keeps the key from anyone who only knows that secret, and separates the sessions of policies.
func (c *compiler) publishSecrets(login *auth.Login, clientSecret []byte) error {
	switch {
	case len(clientSecret) == 0:
		return errors.New("is blank")
	case len(clientSecret) > maxClientSecret:
		return fmt.Errorf("has %d bytes, but the limit is %d", len(clientSecret), maxClientSecret)
	}
	cookieKey, err := hkdf.Key(sha256.New, clientSecret, []byte(c.policy.UID), cookieKeyPurpose+" "+login.CookieSecret, sha256.Size)
	if err != nil {
		return fmt.Errorf("derive the cookie key: %w", err)
	}
	origin := object.Key{Kind: object.AuthPolicy, Namespace: c.policy.Namespace, Name: c.policy.Name}
	client, clientErr := auth.Secret(login.ClientSecret, clientSecret, origin)
	cookie, cookieErr := auth.Secret(login.CookieSecret, cookieKey, origin)
	c.resources = append(c.resources, client, cookie)
	return errors.Join(clientErr, cookieErr)
}
