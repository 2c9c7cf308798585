package configv1

import gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

// JWTAuth configures the verification of JSON Web Tokens (RFC 7519).
//
// +kubebuilder:object:generate=true
// +kubebuilder:validation:XValidation:rule="!(has(self.fromHeader) && has(self.fromCookie))",message="set at most one of fromHeader and fromCookie"
type JWTAuth struct {
	// Issuers to trust. A token of any one of them is enough.
	// +required
	// +listType=map
	// +listMapKey=issuer
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=4
	Providers []JWTProvider `json:"providers"`

	// Header whose whole value is the token. By default, the token follows "Authorization: Bearer".
	// +optional
	FromHeader AuthHeaderName `json:"fromHeader,omitempty"`

	// Cookie that holds the token.
	// +optional
	// +kubebuilder:validation:MaxLength=64
	// +kubebuilder:validation:Pattern=`^[-A-Za-z0-9._]+$`
	FromCookie string `json:"fromCookie,omitempty"`

	// Passes CORS preflight requests to the backend without this check. Browsers send them without credentials.
	// +optional
	AllowPreflights bool `json:"allowPreflights,omitempty"`

	JWTClaims `json:",inline"`
}

// JWTProvider is an issuer of tokens.
//
// +kubebuilder:object:generate=true
type JWTProvider struct {
	// Value of the iss claim.
	// +required
	Issuer JWTValue `json:"issuer"`

	// Values of which the aud claim must contain one. If absent, tokens for every audience are accepted.
	// +optional
	// +listType=set
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=16
	Audiences []JWTValue `json:"audiences,omitempty"`

	// Public keys of the issuer. If absent, they are discovered.
	// +optional
	Keys JWTKeys `json:"keys,omitzero"`

	IssuerDiscovery `json:",inline"`
}

// IssuerDiscovery says how proxies find the keys and endpoints that a policy omits (OpenID Connect Discovery 1.0).
//
// +kubebuilder:object:generate=true
type IssuerDiscovery struct {
	// URL of the issuer's metadata. Default: the issuer, followed by /.well-known/openid-configuration. Proxies
	// send requests for the issuer's scheme, host and port to those of this URL.
	// +optional
	DiscoveryURL AuthURL `json:"discoveryURL,omitempty"`

	// Service that serves discoveryURL. If absent, proxies connect to the URL's host, if the Gateway allows
	// external names.
	// +optional
	BackendRef gatewayv1.BackendObjectReference `json:"backendRef,omitzero"`
}

// JWTValue is the value of a claim.
//
// +kubebuilder:validation:MinLength=1
// +kubebuilder:validation:MaxLength=256
type JWTValue string

// JWTKeys is the source of a JSON Web Key Set (RFC 7517).
//
// +kubebuilder:object:generate=true
// +kubebuilder:validation:XValidation:rule="[has(self.inline), has(self.configMapRef), has(self.remote)].exists_one(set, set)",message="set exactly one of inline, configMapRef and remote"
type JWTKeys struct {
	// The key set as JSON.
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=65536
	Inline string `json:"inline,omitempty"`

	// ConfigMap whose entry jwks holds the key set.
	// +optional
	ConfigMapRef *AuthObjectReference `json:"configMapRef,omitempty"`

	// Endpoint from which each proxy fetches the key set.
	// +optional
	Remote *AuthEndpoint `json:"remote,omitempty"`
}

// AuthURL is an absolute HTTP or HTTPS URL without user information and fragment.
//
// +kubebuilder:validation:MaxLength=1024
// +kubebuilder:validation:Pattern=`^https?://[-A-Za-z0-9.:\[\]]+([/?][!$-~]*)?$`
type AuthURL string

// AuthEndpoint is a URL that proxies request.
//
// +kubebuilder:object:generate=true
type AuthEndpoint struct {
	// Supplies the Host header and the path. With https, the Service needs a BackendTLSPolicy.
	// +required
	URL AuthURL `json:"url"`

	// Service to connect to. A Service in another namespace needs a ReferenceGrant. If absent, proxies connect
	// to the URL's host, if the Gateway allows external names.
	// +optional
	BackendRef gatewayv1.BackendObjectReference `json:"backendRef,omitzero"`
}

// JWTClaims checks and forwards the claims of a verified token.
//
// +kubebuilder:object:generate=true
type JWTClaims struct {
	// Claims that a token must all have. Other tokens get 403.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=16
	RequiredClaims []JWTRequiredClaim `json:"requiredClaims,omitempty"`

	// Claims to pass to the backend in headers. The client's values are removed.
	// +optional
	// +listType=map
	// +listMapKey=header
	// +kubebuilder:validation:MaxItems=16
	ClaimHeaders []JWTClaimHeader `json:"claimHeaders,omitempty"`
}

// JWTClaimName is the name of a top-level claim or, if it starts with a slash, a JSON Pointer (RFC 6901)
// to a member of nested objects.
//
// +kubebuilder:validation:MaxLength=256
// +kubebuilder:validation:Pattern=`^([^/].*|(/([^/~]|~[01])+)+)$`
type JWTClaimName string

// JWTRequiredClaim is a condition on one claim.
//
// +kubebuilder:object:generate=true
type JWTRequiredClaim struct {
	// Name of the claim, or a JSON Pointer such as /realm_access/roles.
	// +required
	Claim JWTClaimName `json:"claim"`

	// The claim must equal one of these values or, if it is a list, contain one.
	// +required
	// +listType=set
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=64
	Values []JWTValue `json:"values"`

	// Text compares a string or the strings of a list, and Words also splits a string at its spaces. With either, a "*"
	// at the start or the end of a value matches any text, and "*" alone any text that is not empty. If absent, values
	// are literal, "true" and "false" also match booleans, and only the claims scope and scp are split.
	// +optional
	Match JWTClaimMatch `json:"match,omitempty"`
}

// JWTClaimMatch selects how a claim is compared with patterns.
//
// +kubebuilder:validation:Enum=Text;Words
type JWTClaimMatch string

// Values of JWTClaimMatch.
const (
	JWTClaimText  JWTClaimMatch = "Text"
	JWTClaimWords JWTClaimMatch = "Words"
)

// JWTClaimHeader copies a claim to a request header.
type JWTClaimHeader struct {
	// Name of the claim, or a JSON Pointer such as /address/country.
	// +required
	Claim JWTClaimName `json:"claim"`

	// Header to set.
	// +required
	Header AuthIdentityHeader `json:"header"`

	// Format of a claim that is a list: JSON in base64, or its items joined by commas. Default Base64JSON.
	// +optional
	ListFormat JWTListFormat `json:"listFormat,omitempty"`
}

// JWTListFormat is the format of a list in a header.
//
// +kubebuilder:validation:Enum=Base64JSON;CommaSeparated
type JWTListFormat string

// Values of JWTListFormat.
const (
	JWTListBase64JSON     JWTListFormat = "Base64JSON"
	JWTListCommaSeparated JWTListFormat = "CommaSeparated"
)
