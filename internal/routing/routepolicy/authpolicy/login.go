package authpolicy

import (
	"bytes"
	"cmp"
	"crypto/hkdf"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"k8s.io/utils/ptr"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/envoy/auth"
	"aether.io/aether/internal/envoy/route"
)

const (
	openIDScope      = "openid"
	maxParameterName = 64
	// maxClientSecret limits a client secret, in bytes.
	maxClientSecret = 4096
	// cookieKeyPurpose is the key derivation label. Changing it ends all sessions.
	cookieKeyPurpose = "aether.io/oidc-cookie/v1"
)

func (c *compiler) login(spec *configv1.OIDCAuth) *auth.Login {
	if spec == nil {
		return nil
	}
	incomplete := spec.AuthorizationEndpoint == "" || spec.TokenEndpoint.URL == "" || spec.Keys == configv1.JWTKeys{}
	sum := sha256.Sum256([]byte(c.cookieKeyName()))
	out := &auth.Login{
		AuthorizationEndpoint: string(spec.AuthorizationEndpoint), EndSessionEndpoint: string(spec.EndSessionEndpoint),
		TokenEndpoint: c.endpoint("spec.oidc.tokenEndpoint", "url", spec.TokenEndpoint),
		Provider: auth.Provider{
			Issuer: string(spec.Issuer), Audiences: []string{string(spec.ClientID)}, Keys: c.keys("spec.oidc.keys", spec.Keys),
			Discovery: c.discovery("spec.oidc", spec.Issuer, spec.IssuerDiscovery, incomplete),
		},
		ClientID: string(spec.ClientID), SecretInBody: spec.ClientAuthentication == configv1.OIDCClientPost,
		Scopes: texts(spec.Scopes), Parameters: c.parameters(spec.AuthorizationParameters), CookiePrefix: fmt.Sprintf("aether-%x-", sum[:4]),
		RedirectPath: cmp.Or(string(spec.RedirectPath), defaultRedirectPath), LogoutPath: cmp.Or(string(spec.LogoutPath), defaultLogoutPath),
		ForwardAccessToken: spec.ForwardAccessToken, Claims: c.claims("spec.oidc", spec.JWTClaims),
		LoginOptions: auth.LoginOptions{
			Scheme: spec.RedirectScheme, PostLogoutURL: string(spec.PostLogoutURL), CookieDomain: string(spec.CookieDomain),
			HideTokens: !ptr.Deref(spec.ForwardTokenCookies, true), PreserveAuthorization: spec.PreserveAuthorization, AllowPreflights: spec.AllowPreflights,
		},
	}
	if c.policy.Spec.Binding && !spec.ForwardAccessToken && c.policy.Spec.JWT == nil { // the next policy may need the header
		out.PreserveAuthorization = true
	}
	if !slices.Contains(out.Scopes, openIDScope) {
		out.Scopes = slices.Insert(out.Scopes, 0, openIDScope)
	}
	c.url("spec.oidc.authorizationEndpoint", spec.AuthorizationEndpoint)
	c.url("spec.oidc.endSessionEndpoint", spec.EndSessionEndpoint)
	c.url("spec.oidc.postLogoutURL", spec.PostLogoutURL)
	if out.RedirectPath == out.LogoutPath {
		c.reject("spec.oidc.logoutPath", "must differ from redirectPath")
	}
	if out.CookieDomain != "" && !strings.Contains(out.CookieDomain, ".") {
		c.reject("spec.oidc.cookieDomain", "browsers refuse cookies for a top-level domain; use a domain such as example.com")
	}
	c.secret("spec.oidc.secretRef", spec.SecretRef, []string{configv1.OIDCClientSecretKey}, func(value []byte) (err error) {
		out.ClientSecret = bytes.TrimSpace(value) // a file or "echo" adds a line break
		out.CookieKey, err = c.cookieKey(out.ClientSecret)
		return err
	})
	return out
}

func (c *compiler) parameters(spec map[string]configv1.JWTValue) map[string]string {
	reserved := []string{"client_id", "code_challenge", "code_challenge_method", "nonce", "redirect_uri", "response_mode", "response_type", "scope", "state"}
	out := map[string]string{}
	for _, name := range slices.Sorted(maps.Keys(spec)) {
		switch {
		case name == "" || len(name) > maxParameterName:
			c.reject("spec.oidc.authorizationParameters", "a name must have 1 to %d characters", maxParameterName)
		case slices.Contains(reserved, name):
			c.reject("spec.oidc.authorizationParameters", "%s is reserved for the proxy", name)
		}
		out[name] = string(spec[name])
	}
	return out
}

func (c *compiler) cookieKeyName() string { return c.env.Name("cookie-key") }

// cookieKey returns the key of the session cookies.
//
// Every controller replica must arrive at the same key, so it is derived from the client secret. The
// policy's UID keeps the key from anyone who only knows that secret, and separates the sessions of policies.
func (c *compiler) cookieKey(clientSecret []byte) ([]byte, error) {
	switch {
	case len(clientSecret) == 0:
		return nil, errors.New("is blank")
	case len(clientSecret) > maxClientSecret:
		return nil, fmt.Errorf("has %d bytes, but the limit is %d", len(clientSecret), maxClientSecret)
	}
	return hkdf.Key(sha256.New, clientSecret, []byte(c.policy.UID), cookieKeyPurpose+" "+c.cookieKeyName(), sha256.Size)
}

// loginPaths returns the requests that a login answers itself. Other logins and applications on the host may have
// the same paths, so a login takes precedence only for a request with its own state or session.
func loginPaths(l *auth.Login) []route.OwnPath {
	if l == nil {
		return nil
	}
	return []route.OwnPath{
		{Name: "callback", Path: l.RedirectPath, Query: []route.QueryMatch{{Name: "state", Value: l.CookiePrefix + ".*", Regex: true}}},
		{Name: "logout", Path: l.LogoutPath, Headers: []route.HeaderMatch{{Name: "cookie", Value: ".*" + l.CookiePrefix + auth.SessionCookie + ".*", Regex: true}}},
		{Name: "logged-out", Path: l.LogoutPath},
	}
}
