package configv1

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

// OIDCAuth configures login with the authorization code flow of OpenID Connect. The issuer and the
// endpoints are listed in the provider's document /.well-known/openid-configuration.
//
// +kubebuilder:object:generate=true
type OIDCAuth struct {
	// Value of the iss claim in ID tokens.
	// +required
	Issuer JWTValue `json:"issuer"`

	// URL to which browsers are redirected to log in.
	// +required
	AuthorizationEndpoint AuthURL `json:"authorizationEndpoint"`

	// Endpoint at which proxies obtain tokens.
	// +required
	TokenEndpoint AuthEndpoint `json:"tokenEndpoint"`

	// URL to which browsers are redirected to log out of the provider.
	// +optional
	EndSessionEndpoint AuthURL `json:"endSessionEndpoint,omitempty"`

	// Public keys that verify ID tokens.
	// +required
	Keys JWTKeys `json:"keys"`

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

	// Path to which the provider returns the browser. It must match a rule that this policy protects.
	// Default /oauth2/callback.
	// +optional
	RedirectPath AuthPath `json:"redirectPath,omitempty"`

	// Path that ends the session. It must match a rule that this policy protects. Default /oauth2/logout.
	// +optional
	LogoutPath AuthPath `json:"logoutPath,omitempty"`

	// Passes the access token to the backend as "Authorization: Bearer".
	// +optional
	ForwardAccessToken bool `json:"forwardAccessToken,omitempty"`

	JWTClaims `json:",inline"`
}
