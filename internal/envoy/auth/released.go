package auth

import (
	"maps"
	"reflect"
	"strings"
	"time"

	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	routev3 "github.com/envoyproxy/go-control-plane/envoy/config/route/v3"
	extauthzv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/ext_authz/v3"
	oauth2v3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/oauth2/v3"
	tlsv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/transport_sockets/tls/v3"
	matcherv3 "github.com/envoyproxy/go-control-plane/envoy/type/matcher/v3"
	"google.golang.org/protobuf/types/known/durationpb"

	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/envoy/wire"
)

// NewerCheckKey is the key of the gRPC metadata that overrides [CheckKey]. Proxies of 0.3.0 ignore it.
const NewerCheckKey = "aether-newer-check"

// ask returns the filter for a check. Proxies of 0.3.0 refuse a check with newer fields, so they get a stand-in if
// there is one. Ingresses that they served then keep working during an upgrade.
func (b *builder) ask(c Check, timeout time.Duration, mutable []string) *extauthzv3.ExtAuthz {
	standIn, exists := c.standIn()
	if !exists || reflect.DeepEqual(standIn, c) {
		return serviceFilter(b.publishCheck(c), timeout, mutable)
	}
	filter := serviceFilter(b.publishCheck(standIn), timeout, mutable)
	service := filter.GetGrpcService()
	service.InitialMetadata = append(service.InitialMetadata, &corev3.HeaderValue{Key: NewerCheckKey, Value: b.publishCheck(c)})
	return filter
}

// standIn returns a check with only the fields of 0.3.0 that admits no further request, unless 0.3.0 did.
func (c Check) standIn() (Check, bool) {
	if c.Alternatives != nil && c.Basic != nil {
		c.External = nil // 0.3.0 required both, so its clients have a password
	}
	c.Alternatives = nil // the credentials become mandatory
	if c.External == nil {
		return c, c.Basic != nil
	}
	e := *c.External
	e.DenialCookies = false
	e.SignInParameter = ""
	e.SetHeaders = maps.Clone(e.SetHeaders)
	delete(e.SetHeaders, "x-auth-request-redirect") // it only selects the page after a login
	// 0.3.0 served auth-tls-verify-client: off without the following headers.
	if e.StatusOnly {
		maps.DeleteFunc(e.SetHeaders, func(name, value string) bool {
			return strings.HasPrefix(name, "ssl-client-") && (value == "" || value == "NONE")
		})
	}
	c.External = &e
	return c, c.Authentication == Authentication{} && len(e.SetHeaders) == 0 && !e.ReplaceCookies
}

// The rest encodes a login for proxies of version 0.2.0, which have no auth service (ADR 0061). Envoy's OAuth2
// filter runs the flow there, and passes the ID token to the JWT filter.

const (
	// idTokenHeader carries the ID token between the two filters. Backends do not receive it.
	idTokenHeader = hcm.IDTokenHeader

	// sessionLifetime applies if the provider does not say when an access token expires.
	sessionLifetime = time.Hour
	// secretWait limits how long a missing secret delays Envoy's startup.
	secretWait = 5 * time.Second
)

// idToken returns the check of the session's ID token (OpenID Connect Core 1.0, 3.1.3.7).
func (l Login) idToken() *Token {
	return &Token{Providers: []Provider{l.Provider}, Header: idTokenHeader, Claims: l.Claims}
}

// fallbackLogin returns the OAuth2 filter, and adds its secrets to the policy's resources.
func (b *builder) fallbackLogin(l *Login) *oauth2v3.OAuth2 {
	// Other sites may link to the application, so the cookies cannot be Strict.
	lax := &oauth2v3.CookieConfig{SameSite: oauth2v3.CookieConfig_LAX}
	config := &oauth2v3.OAuth2Config{
		AuthorizationEndpoint: l.AuthorizationEndpoint,
		TokenEndpoint:         l.TokenEndpoint.encode(endpointTimeout),
		EndSessionEndpoint:    l.EndSessionEndpoint,
		Credentials: &oauth2v3.OAuth2Credentials{
			ClientId:       l.ClientID,
			TokenSecret:    secret(b.publish("client-secret", l.ClientSecret)),
			TokenFormation: &oauth2v3.OAuth2Credentials_HmacSecret{HmacSecret: secret(b.publish("cookie-key", l.CookieKey))},
			CookieNames:    l.cookieNames(),
		},
		AuthType:            oauth2v3.OAuth2Config_BASIC_AUTH,
		AuthScopes:          l.Scopes,
		RedirectUri:         "%REQ(X-FORWARDED-PROTO)%://%REQ(:AUTHORITY)%" + strings.ReplaceAll(l.RedirectPath, "%", "%%"),
		RedirectPathMatcher: exactPath(l.RedirectPath),
		SignoutPath:         exactPath(l.LogoutPath),
		ForwardBearerToken:  l.ForwardAccessToken,
		ForwardIdToken:      &oauth2v3.OAuth2TokenForwarding{Header: idTokenHeader},
		DefaultExpiresIn:    durationpb.New(sessionLifetime),
		TokenCookieChunking: &oauth2v3.TokenCookieChunking{},
		CookieConfigs: &oauth2v3.CookieConfigs{
			BearerTokenCookieConfig: lax, OauthHmacCookieConfig: lax, OauthExpiresCookieConfig: lax, IdTokenCookieConfig: lax,
			RefreshTokenCookieConfig: lax, OauthNonceCookieConfig: lax, CodeVerifierCookieConfig: lax,
		},
		// Only a navigation can complete a login. The requests of scripts and images get 401.
		DenyRedirectMatcher: []*routev3.HeaderMatcher{{
			Name:                 "sec-fetch-mode",
			HeaderMatchSpecifier: &routev3.HeaderMatcher_StringMatch{StringMatch: wire.String("cors|no-cors|same-origin|websocket", true)},
		}},
	}
	if l.SecretInBody {
		config.AuthType = oauth2v3.OAuth2Config_URL_ENCODED_BODY
	}
	return &oauth2v3.OAuth2{Config: config}
}

func (l Login) cookieNames() *oauth2v3.OAuth2Credentials_CookieNames {
	name := func(purpose string) string { return l.CookiePrefix + purpose }
	return &oauth2v3.OAuth2Credentials_CookieNames{
		BearerToken: name("access"), IdToken: name("id"), RefreshToken: name("refresh"),
		OauthHmac: name("hmac"), OauthExpires: name("expires"), OauthNonce: name("nonce"), CodeVerifier: name("verifier"),
	}
}

func secret(name string) *tlsv3.SdsSecretConfig {
	return &tlsv3.SdsSecretConfig{Name: name, SdsConfig: wire.ADS(secretWait)}
}

func exactPath(path string) *matcherv3.PathMatcher {
	return &matcherv3.PathMatcher{Rule: &matcherv3.PathMatcher_Path{Path: wire.String(path, false)}}
}
