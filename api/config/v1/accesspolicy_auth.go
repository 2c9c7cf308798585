package configv1

import gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

// AccessExternal is the action that denies a request unless the policy's authorization service approves it.
const AccessExternal AccessAction = "External"

// AccessJWT says which JSON Web Tokens (RFC 7519) are valid for the rules of an AccessPolicy.
//
// +kubebuilder:object:generate=true
// +kubebuilder:validation:XValidation:rule="!(has(self.fromHeader) && has(self.fromCookie))",message="set at most one of fromHeader and fromCookie"
// +kubebuilder:validation:XValidation:rule="!has(self.claimHeaders) || self.claimHeaders.all(h, !(h.header.lowerAscii() in ['authorization', 'x-forwarded-client-cert']) && !(has(self.fromHeader) && h.header.lowerAscii() == self.fromHeader.lowerAscii()))",message="claimHeaders cannot set Authorization, X-Forwarded-Client-Cert or the header in fromHeader"
type AccessJWT struct {
	// Issuers to trust.
	// +required
	// +listType=map
	// +listMapKey=issuer
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=4
	Providers []AccessJWTProvider `json:"providers"`

	// CA certificates in PEM that replace the public CAs for the https URLs of the providers.
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=16384
	CACertificates string `json:"caCertificates,omitempty"`

	// Header whose whole value is the token. By default, the token follows "Authorization: Bearer".
	// +optional
	FromHeader AuthHeaderName `json:"fromHeader,omitempty"`

	// Cookie that holds the token.
	// +optional
	// +kubebuilder:validation:MaxLength=64
	// +kubebuilder:validation:Pattern=`^[-A-Za-z0-9._]+$`
	FromCookie string `json:"fromCookie,omitempty"`

	// Claims of a valid token to pass to the pod in headers. The caller's values are removed.
	// +optional
	// +listType=map
	// +listMapKey=header
	// +kubebuilder:validation:MaxItems=16
	ClaimHeaders []JWTClaimHeader `json:"claimHeaders,omitempty"`
}

// AccessJWTProvider is an issuer of tokens. The node's agent fetches its keys with the pod's address and identity.
//
// +kubebuilder:object:generate=true
// +kubebuilder:validation:XValidation:rule="!has(self.keys) || !has(self.discoveryURL) && !has(self.backendRef)",message="discoveryURL and backendRef have no effect with keys; remove them"
// +kubebuilder:validation:XValidation:rule="has(self.keys) || has(self.discoveryURL) || self.issuer.matches('^https?://[^/ ]')",message="set keys or discoveryURL, because the issuer is not a URL"
type AccessJWTProvider struct {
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
	Keys AccessJWTKeys `json:"keys,omitzero"`

	// URL of the issuer's metadata. Default: the issuer, followed by /.well-known/openid-configuration. Requests
	// for the issuer's scheme, host and port go to those of this URL.
	// +optional
	DiscoveryURL AuthURL `json:"discoveryURL,omitempty"`

	// Service that serves discoveryURL. If absent, the agent connects to the URL's host.
	// +optional
	BackendRef AccessBackend `json:"backendRef,omitzero"`

	// Also accepts the issuer's tokens in the query parameter access_token (RFC 6750, 2.3). URLs often end up in logs.
	// +optional
	AllowInQuery bool `json:"allowInQuery,omitempty"`
}

// AccessJWTKeys is the source of a JSON Web Key Set (RFC 7517).
//
// +kubebuilder:validation:XValidation:rule="has(self.inline) != has(self.remote)",message="set exactly one of inline and remote"
type AccessJWTKeys struct {
	// The key set as JSON.
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=65536
	Inline string `json:"inline,omitempty"`

	// Endpoint that serves the key set.
	// +optional
	Remote AccessEndpoint `json:"remote,omitzero"`
}

// AccessEndpoint is a URL that the node's agent requests for a pod.
type AccessEndpoint struct {
	// URL to request.
	// +required
	URL AuthURL `json:"url"`

	// Service to connect to. If absent, the agent connects to the URL's host.
	// +optional
	BackendRef AccessBackend `json:"backendRef,omitzero"`
}

// AccessBackend is a port of a Service. It needs no ReferenceGrant, because the pod itself is the caller.
type AccessBackend struct {
	// Name of the Service.
	// +required
	// +kubebuilder:validation:MaxLength=63
	// +kubebuilder:validation:Pattern=`^[a-z0-9]([-a-z0-9]*[a-z0-9])?$`
	Name string `json:"name"`

	// Namespace of the Service. Default: that of the policy.
	// +optional
	Namespace gatewayv1.Namespace `json:"namespace,omitempty"`

	// Port of the Service.
	// +required
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=65535
	Port int32 `json:"port"`
}

// JWTMatch describes valid tokens. Without fields, it matches every valid token.
//
// +kubebuilder:object:generate=true
type JWTMatch struct {
	// Issuers from spec.jwt.providers. If absent, all of them match.
	// +optional
	// +listType=set
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=4
	Issuers []JWTValue `json:"issuers,omitempty"`

	// Claims that the token must all have.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=16
	RequiredClaims []JWTRequiredClaim `json:"requiredClaims,omitempty"`

	// Also matches a request without any token, but none with an invalid token. In notJWT of a Deny rule, this denies
	// invalid tokens without requiring a token.
	// +optional
	Optional bool `json:"optional,omitempty"`
}

// AccessExternalAuth is an authorization service. The node's agent calls it with the pod's address and identity.
//
// +kubebuilder:object:generate=true
// +kubebuilder:validation:XValidation:rule="self.protocol == 'HTTP' || !(has(self.path) || has(self.pathPrefix) || has(self.requestHeaders) || has(self.allRequestHeaders) || has(self.allowAny2xx))",message="path, pathPrefix, requestHeaders, allRequestHeaders and allowAny2xx require protocol HTTP"
// +kubebuilder:validation:XValidation:rule="[has(self.path), has(self.pathPrefix), has(self.url)].filter(set, set).size() <= 1",message="set at most one of path, pathPrefix and url"
// +kubebuilder:validation:XValidation:rule="has(self.backendRef) || has(self.url)",message="set backendRef, url or both"
// +kubebuilder:validation:XValidation:rule="!has(self.identityHeaders) || self.identityHeaders.all(h, h.lowerAscii() != 'x-forwarded-client-cert')",message="identityHeaders cannot list X-Forwarded-Client-Cert, which the mesh sets"
type AccessExternalAuth struct {
	// HTTP, or GRPC for the service envoy.service.auth.v3.Authorization.
	// +required
	Protocol ExternalAuthProtocol `json:"protocol"`

	// Service to ask.
	// +optional
	BackendRef AccessBackend `json:"backendRef,omitzero"`

	// URL of every check. gRPC ignores its path. Without backendRef, the agent connects to its host, and
	// 127.0.0.1 is the pod itself.
	// +optional
	URL AuthURL `json:"url,omitempty"`

	// CA certificates in PEM that replace the public CAs for an https URL.
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=16384
	CACertificates string `json:"caCertificates,omitempty"`

	// Path and query of every HTTP check. If absent, a check has the path of the caller's request.
	// +optional
	// +kubebuilder:validation:Pattern=`^/[-A-Za-z0-9._~/]*(\?[!$-~]*)?$`
	Path AuthPath `json:"path,omitempty"`

	// Prefix for the path of the caller's request in an HTTP check.
	// +optional
	// +kubebuilder:validation:Pattern=`^/[-A-Za-z0-9._~/]*$`
	PathPrefix AuthPath `json:"pathPrefix,omitempty"`

	// Headers of the caller to include in an HTTP check, in addition to Host, Authorization, Cookie and
	// the forwarding headers. A gRPC check includes all headers.
	// +optional
	// +listType=set
	// +kubebuilder:validation:MaxItems=32
	RequestHeaders []AuthHeaderName `json:"requestHeaders,omitempty"`

	// Includes all of the caller's headers in an HTTP check.
	// +optional
	AllRequestHeaders bool `json:"allRequestHeaders,omitempty"`

	// Approves a request if the service responds with any status from 200 to 299. By default, only 200 does.
	// +optional
	AllowAny2xx bool `json:"allowAny2xx,omitempty"`

	// Headers that the service may set for the pod. The caller's values are removed, except that of Authorization.
	// +optional
	// +listType=set
	// +kubebuilder:validation:MaxItems=32
	IdentityHeaders []AuthIdentityHeader `json:"identityHeaders,omitempty"`

	// Milliseconds to wait for the service before responding with 503. Default 2000.
	// +optional
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=30000
	TimeoutMilliseconds *int32 `json:"timeoutMilliseconds,omitempty"`
}
