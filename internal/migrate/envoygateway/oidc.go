package envoygateway

import (
	"cmp"
	"slices"
	"strings"

	"k8s.io/utils/ptr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/model/object"
)

type oidcAuth struct {
	Provider struct {
		backendCluster `json:",inline"`

		Issuer                configv1.JWTValue `json:"issuer"`
		AuthorizationEndpoint configv1.AuthURL  `json:"authorizationEndpoint"`
		TokenEndpoint         configv1.AuthURL  `json:"tokenEndpoint"`
		EndSessionEndpoint    configv1.AuthURL  `json:"endSessionEndpoint"`
	} `json:"provider"`
	ClientID     configv1.JWTValue `json:"clientID"`
	ClientIDRef  *reference        `json:"clientIDRef"`
	ClientSecret reference         `json:"clientSecret"`
	CookieNames  struct {
		AccessToken string `json:"accessToken"`
		IDToken     string `json:"idToken"`
	} `json:"cookieNames"`
	CookieDomain          string               `json:"cookieDomain"`
	Scopes                []configv1.OIDCScope `json:"scopes"`
	Resources             []configv1.JWTValue  `json:"resources"`
	RedirectURL           string               `json:"redirectURL"`
	LogoutPath            configv1.AuthPath    `json:"logoutPath"`
	ForwardAccessToken    bool                 `json:"forwardAccessToken"`
	PassThroughAuthHeader bool                 `json:"passThroughAuthHeader"`
	RefreshToken          *bool                `json:"refreshToken"`

	CookieConfig           raw `json:"cookieConfig" differs:"the attributes of session cookies are fixed"`
	DenyRedirect           raw `json:"denyRedirect" differs:"Aether has no setting for the requests that get 401 instead of a redirect"`
	DefaultTokenTTL        raw `json:"defaultTokenTTL" differs:"Aether has no setting for this lifetime"`
	DefaultRefreshTokenTTL raw `json:"defaultRefreshTokenTTL" differs:"Aether has no setting for this lifetime"`
	CSRFTokenTTL           raw `json:"csrfTokenTTL" differs:"Aether has no setting for this lifetime"`
	DisableTokenEncryption raw `json:"disableTokenEncryption" differs:"Aether has no setting for the encryption of cookies"`
}

func (b *authBuilder) convertOIDC(in *oidcAuth) {
	b.Differs("spec.oidc", "users must log in again, and the cookies have other names")
	out := &configv1.OIDCAuth{
		Issuer:                in.Provider.Issuer,
		AuthorizationEndpoint: in.Provider.AuthorizationEndpoint,
		EndSessionEndpoint:    in.Provider.EndSessionEndpoint,
		ClientID:              b.clientID(in),
		SecretRef:             b.secret("spec.oidc.clientSecret", in.ClientSecret),
		Scopes:                slices.DeleteFunc(in.Scopes, func(s configv1.OIDCScope) bool { return s == "openid" }),
		LogoutPath:            cmp.Or(in.LogoutPath, "/logout"),
		CookieDomain:          gatewayv1.PreciseHostname(strings.TrimPrefix(in.CookieDomain, ".")),
		ForwardAccessToken:    in.ForwardAccessToken,
		PreserveAuthorization: !in.ForwardAccessToken && !in.PassThroughAuthHeader,
	}
	b.out.OIDC = out
	out.BackendRef = b.endpoint("spec.oidc.provider", in.Provider.backendCluster, envoy.HTTP1)
	if in.Provider.TokenEndpoint != "" {
		out.TokenEndpoint = configv1.AuthEndpoint{URL: in.Provider.TokenEndpoint, BackendRef: out.BackendRef}
	}
	if len(in.Resources) > 1 {
		b.fail("spec.oidc.resources", "Aether can request only one resource")
	} else if len(in.Resources) == 1 {
		out.AuthorizationParameters = map[string]configv1.JWTValue{"resource": in.Resources[0]}
	}
	if !ptr.Deref(in.RefreshToken, true) {
		b.Differs("spec.oidc.refreshToken", "a session is renewed whenever the provider issues a refresh token")
	}
	if in.RedirectURL != "" {
		b.convertRedirectURL(in.RedirectURL)
	}
	if b.out.JWT != nil {
		b.checkSessionClaims(in)
	}
}

func (b *authBuilder) clientID(in *oidcAuth) configv1.JWTValue {
	if in.ClientIDRef == nil {
		return in.ClientID
	}
	k := in.ClientIDRef.name().Object(object.Secret)
	secret, err := b.c.Secret(in.ClientIDRef.name())
	if err != nil {
		b.fail("spec.oidc.clientIDRef", "%v", err)
		return ""
	}
	if secret == nil || len(secret.Data["client-id"]) == 0 || !b.c.granted(object.Key{Kind: b.Key.Kind, Namespace: in.ClientIDRef.From}, k) {
		b.fail("spec.oidc.clientIDRef", "cannot read the entry client-id of %s; add the Secret to the input, or set clientID", k)
		return ""
	}
	b.Differs("spec.oidc.clientIDRef", "the result has a copy of the client ID, and does not follow the Secret")
	return configv1.JWTValue(secret.Data["client-id"])
}

// convertRedirectURL does not parse the URL, because its scheme and host can be Envoy's format operators.
func (b *authBuilder) convertRedirectURL(url string) {
	scheme, rest, _ := strings.Cut(url, "://")
	host, path, _ := strings.Cut(rest, "/")
	b.out.OIDC.RedirectPath = configv1.AuthPath("/" + path)
	if scheme == "http" || scheme == "https" {
		b.out.OIDC.RedirectScheme = scheme
	}
	if !strings.EqualFold(host, "%REQ(:authority)%") {
		b.Differs("spec.oidc.redirectURL", "a login returns to the request's host; register every host other than %s at the provider", host)
	}
}

// checkSessionClaims moves the checks of jwt into oidc. Envoy Gateway applies both, and Aether accepts either.
func (b *authBuilder) checkSessionClaims(in *oidcAuth) {
	jwt, out := b.out.JWT, b.out.OIDC
	readsIDToken := jwt.FromCookie != "" && jwt.FromCookie == in.CookieNames.IDToken
	readsAccessToken := jwt.FromCookie != "" && jwt.FromCookie == in.CookieNames.AccessToken || jwt.FromCookie == "" && jwt.FromHeader == "" && in.ForwardAccessToken
	i := slices.IndexFunc(jwt.Providers, func(p configv1.JWTProvider) bool {
		return p.Issuer == out.Issuer && (len(p.Audiences) == 0 || readsIDToken && slices.Contains(p.Audiences, out.ClientID))
	})
	if i < 0 || !readsIDToken && !readsAccessToken {
		b.fail("spec.jwt", "beside a login, Aether can check only the session's ID token, with the login's issuer and the client ID as its audience")
		return
	}
	if readsAccessToken {
		b.Differs("spec.jwt", "the claims of a session come from its ID token instead of its access token")
	}
	out.Keys = jwt.Providers[i].Keys
	if out.AuthorizationEndpoint != "" && out.TokenEndpoint.URL != "" {
		out.IssuerDiscovery = configv1.IssuerDiscovery{} // Nothing is left to discover.
	}
	out.JWTClaims = jwt.JWTClaims
	if !in.PassThroughAuthHeader || jwt.FromCookie != "" {
		b.out.JWT = nil
	}
}
