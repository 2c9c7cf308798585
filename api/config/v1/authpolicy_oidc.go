package configv1

import gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

// OIDCClientAuthentication is how the proxy sends the client secret to the token endpoint.
//
// +kubebuilder:validation:Enum=Basic;Post
type OIDCClientAuthentication string

// Values of OIDCClientAuthentication: the methods client_secret_basic and client_secret_post.
const (
	OIDCClientBasic OIDCClientAuthentication = "Basic"
	OIDCClientPost  OIDCClientAuthentication = "Post"
)

// OIDCScope is an OAuth scope (RFC 6749, 3.3).
//
// +kubebuilder:validation:MaxLength=256
// +kubebuilder:validation:Pattern=`^[!#-\[\]-~]+$`
type OIDCScope string

// OIDCAuth configures login with the authorization code flow of OpenID Connect. Unless
// authorizationEndpoint, tokenEndpoint and keys are all set, proxies discover the endpoints that are absent.
//
// +kubebuilder:object:generate=true
type OIDCAuth struct {
	// Value of the iss claim in ID tokens.
	// +required
	Issuer JWTValue `json:"issuer"`

	IssuerDiscovery `json:",inline"`

	// URL to which browsers are redirected to log in.
	// +optional
	AuthorizationEndpoint AuthURL `json:"authorizationEndpoint,omitempty"`

	// Further query parameters for the authorization endpoint, such as audience or access_type.
	// +optional
	// +kubebuilder:validation:MaxProperties=16
	AuthorizationParameters map[string]JWTValue `json:"authorizationParameters,omitempty"`

	// Endpoint at which proxies obtain tokens.
	// +optional
	TokenEndpoint AuthEndpoint `json:"tokenEndpoint,omitzero"`

	// URL to which browsers are redirected to log out of the provider.
	// +optional
	EndSessionEndpoint AuthURL `json:"endSessionEndpoint,omitempty"`

	// Public keys that verify ID tokens.
	// +optional
	Keys JWTKeys `json:"keys,omitzero"`

	// ID of the client at the provider.
	// +required
	ClientID JWTValue `json:"clientID"`

	// Secret whose entry client-secret holds the client secret.
	// +required
	SecretRef AuthObjectReference `json:"secretRef"`

	// Whether the client secret is sent in the Authorization header or in the body. Default Basic.
	// +optional
	ClientAuthentication OIDCClientAuthentication `json:"clientAuthentication,omitempty"`

	// Scopes to request in addition to openid.
	// +optional
	// +listType=set
	// +kubebuilder:validation:MaxItems=16
	Scopes []OIDCScope `json:"scopes,omitempty"`

	// Path to which the provider returns the browser. Default /oauth2/callback.
	// +optional
	// +kubebuilder:validation:Pattern=`^/[-A-Za-z0-9._~/]*$`
	RedirectPath AuthPath `json:"redirectPath,omitempty"`

	// Scheme that browsers use, if it is not that of their requests to the proxy. Set https if TLS ends at a layer 4
	// load balancer.
	// +optional
	// +kubebuilder:validation:Enum=http;https
	RedirectScheme string `json:"redirectScheme,omitempty"`

	// Path that ends the session. Default /oauth2/logout.
	// +optional
	// +kubebuilder:validation:Pattern=`^/[-A-Za-z0-9._~/]*$`
	LogoutPath AuthPath `json:"logoutPath,omitempty"`

	// URL at which a logout ends. Default: the path / of the request's host.
	// +optional
	PostLogoutURL AuthURL `json:"postLogoutURL,omitempty"`

	// Domain whose hosts share the sessions of this policy. By default, a session is for one host.
	// +optional
	CookieDomain gatewayv1.PreciseHostname `json:"cookieDomain,omitempty"`

	// Passes the ID token and the access token to the backend in cookies. Default true.
	// +optional
	ForwardTokenCookies *bool `json:"forwardTokenCookies,omitempty"`

	// Passes the client's own Authorization header to the backend, unchecked. By default, it is removed.
	// +optional
	PreserveAuthorization bool `json:"preserveAuthorization,omitempty"`

	// Passes CORS preflight requests to the backend without this check. Browsers send them without credentials.
	// +optional
	AllowPreflights bool `json:"allowPreflights,omitempty"`

	// Passes the access token to the backend as "Authorization: Bearer".
	// +optional
	ForwardAccessToken bool `json:"forwardAccessToken,omitempty"`

	JWTClaims `json:",inline"`
}
