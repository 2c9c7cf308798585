package configv1

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"
)

// AuthPolicy decides which clients may send requests to a Gateway, listener, route or rule. While the
// policy cannot be enforced, its targets respond with 500.
//
// +kubebuilder:object:root=true
// +kubebuilder:resource:path=authpolicies,scope=Namespaced
// +kubebuilder:subresource:status
// +kubebuilder:metadata:annotations="helm.sh/resource-policy=keep"
// +kubebuilder:metadata:labels="gateway.networking.k8s.io/policy=Inherited"
// +kubebuilder:printcolumn:name="Accepted",type=string,JSONPath=`.status.ancestors[0].conditions[?(@.type=="Accepted")].status`
// +kubebuilder:printcolumn:name="Resolved",type=string,JSONPath=`.status.ancestors[0].conditions[?(@.type=="ResolvedRefs")].status`
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
type AuthPolicy struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// Targets to protect, and the checks that their requests must pass.
	// +required
	Spec AuthPolicySpec `json:"spec"`

	// +optional
	Status gatewayv1.PolicyStatus `json:"status,omitzero"`
}

// AuthPolicyList is a list of AuthPolicies.
//
// +kubebuilder:object:root=true
type AuthPolicyList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []AuthPolicy `json:"items"`
}

// AuthPolicySpec lists the checks of a policy. A request must pass all of them: first clientIP, then
// basic, jwt or oidc, and then external.
//
// +kubebuilder:object:generate=true
// +kubebuilder:validation:XValidation:rule="(has(self.public) && self.public) != (has(self.clientIP) || has(self.basic) || has(self.jwt) || has(self.oidc) || has(self.external))",message="set either public: true, or at least one of clientIP, basic, jwt, oidc and external"
// +kubebuilder:validation:XValidation:rule="[has(self.basic), has(self.jwt), has(self.oidc)].filter(set, set).size() <= 1",message="set at most one of basic, jwt and oidc"
type AuthPolicySpec struct {
	// Gateways, ListenerSets, HTTPRoutes or GRPCRoutes in the policy's namespace. sectionName selects one
	// listener or rule.
	// +required
	// +listType=atomic
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=16
	// +kubebuilder:validation:XValidation:rule="self.all(t, t.group == 'gateway.networking.k8s.io' && t.kind in ['Gateway', 'ListenerSet', 'HTTPRoute', 'GRPCRoute'])",message="each target must be a Gateway, ListenerSet, HTTPRoute or GRPCRoute of group gateway.networking.k8s.io"
	TargetRefs []gatewayv1.LocalPolicyTargetReferenceWithSectionName `json:"targetRefs"`

	// Allows every request. Use it to exempt a target from a less specific policy.
	// +optional
	Public bool `json:"public,omitempty"`

	// Address ranges of the clients to allow and to deny.
	// +optional
	ClientIP *ClientIPFilter `json:"clientIP,omitempty"`

	// Requires a user name and password.
	// +optional
	Basic *BasicAuth `json:"basic,omitempty"`

	// Requires a JSON Web Token.
	// +optional
	JWT *JWTAuth `json:"jwt,omitempty"`

	// Requires a browser login at an OpenID Connect provider.
	// +optional
	OIDC *OIDCAuth `json:"oidc,omitempty"`

	// Asks a service whether to allow each request.
	// +optional
	External *ExternalAuth `json:"external,omitempty"`
}

// ClientIPFilter selects clients by their IP address.
//
// +kubebuilder:object:generate=true
// +kubebuilder:validation:XValidation:rule="has(self.allow) || has(self.deny)",message="set allow, deny or both"
type ClientIPFilter struct {
	// Ranges to allow. If absent, every address that is not denied is allowed.
	// +optional
	// +listType=set
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=1024
	Allow []CIDR `json:"allow,omitempty"`

	// Ranges to deny, even if they are also allowed.
	// +optional
	// +listType=set
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=1024
	Deny []CIDR `json:"deny,omitempty"`
}

// The entries that an AuthPolicy reads from Secrets and ConfigMaps.
const (
	// BasicAuthKey is the entry of a Secret that lists users in the htpasswd format.
	BasicAuthKey = ".htpasswd"
	// OIDCClientSecretKey is the entry of a Secret that holds the client secret.
	OIDCClientSecretKey = "client-secret"
	// JWKSKey is the entry of a ConfigMap that holds a JSON Web Key Set.
	JWKSKey = "jwks"
)

// Reasons of an AuthPolicy's condition ResolvedRefs. For a backendRef, it has the reasons of a route.
const (
	AuthPolicyReasonInvalidSecretRef    = "InvalidSecretRef"
	AuthPolicyReasonInvalidConfigMapRef = "InvalidConfigMapRef"
)

// AuthObjectReference names a Secret or ConfigMap in the policy's namespace.
type AuthObjectReference struct {
	// Name of the object.
	// +required
	Name gatewayv1.ObjectName `json:"name"`
}

// AuthHeaderName is the name of an HTTP header.
//
// +kubebuilder:validation:MaxLength=64
// +kubebuilder:validation:Pattern=`^[A-Za-z0-9][-A-Za-z0-9]*$`
type AuthHeaderName string

// AuthIdentityHeader is the name of a header that tells the backend who the client is.
//
// +kubebuilder:validation:MaxLength=64
// +kubebuilder:validation:Pattern=`^[A-Za-z0-9][-A-Za-z0-9]*$`
// +kubebuilder:validation:XValidation:rule="!self.matches('(?i)^(x-envoy-.*|x-aether-.*|x-forwarded-(for|host|port|proto)|host|cookie|connection|content-length|keep-alive|proxy-connection|te|trailer|transfer-encoding|upgrade)$')",message="the header is reserved for the proxy"
type AuthIdentityHeader string

// AuthPath is an absolute URL path without a query and without percent-encoding.
//
// +kubebuilder:validation:MaxLength=256
// +kubebuilder:validation:Pattern=`^/[-A-Za-z0-9._~/]*$`
type AuthPath string

// BasicAuth configures HTTP basic authentication (RFC 7617).
//
// +kubebuilder:object:generate=true
type BasicAuth struct {
	// Secret whose entry .htpasswd lists the users, as "htpasswd -s" writes them.
	// +required
	SecretRef AuthObjectReference `json:"secretRef"`

	// Realm in the challenge to the client. Default Restricted.
	// +optional
	// +kubebuilder:validation:MaxLength=128
	// +kubebuilder:validation:Pattern=`^[ !#-\[\]-~]+$`
	Realm string `json:"realm,omitempty"`

	// Header that passes the user name to the backend.
	// +optional
	UserHeader AuthIdentityHeader `json:"userHeader,omitempty"`
}

// ExternalAuthProtocol is the protocol of an authorization service.
//
// +kubebuilder:validation:Enum=HTTP;GRPC
type ExternalAuthProtocol string

// Values of ExternalAuthProtocol.
const (
	ExternalAuthHTTP ExternalAuthProtocol = "HTTP"
	ExternalAuthGRPC ExternalAuthProtocol = "GRPC"
)

// ExternalAuth configures an authorization service.
//
// +kubebuilder:object:generate=true
// +kubebuilder:validation:XValidation:rule="self.protocol == 'HTTP' || !(has(self.path) || has(self.pathPrefix) || has(self.requestHeaders))",message="path, pathPrefix and requestHeaders require protocol HTTP"
// +kubebuilder:validation:XValidation:rule="!(has(self.path) && has(self.pathPrefix))",message="set at most one of path and pathPrefix"
type ExternalAuth struct {
	// HTTP, or GRPC for the service envoy.service.auth.v3.Authorization.
	// +required
	Protocol ExternalAuthProtocol `json:"protocol"`

	// Service to ask. A Service in another namespace needs a ReferenceGrant.
	// +required
	BackendRef gatewayv1.BackendObjectReference `json:"backendRef"`

	// Path of every HTTP check. If absent, a check has the path of the client's request.
	// +optional
	Path AuthPath `json:"path,omitempty"`

	// Prefix for the path of the client's request in an HTTP check.
	// +optional
	PathPrefix AuthPath `json:"pathPrefix,omitempty"`

	// Headers of the client to include in an HTTP check, in addition to Host, Authorization, Cookie and
	// the forwarding headers. A gRPC check includes all headers.
	// +optional
	// +listType=set
	// +kubebuilder:validation:MaxItems=32
	RequestHeaders []AuthHeaderName `json:"requestHeaders,omitempty"`

	// Headers that the service may set for the backend. The client's values are removed, except
	// that of Authorization.
	// +optional
	// +listType=set
	// +kubebuilder:validation:MaxItems=32
	IdentityHeaders []AuthIdentityHeader `json:"identityHeaders,omitempty"`

	// Milliseconds to wait for the service before responding with 503. Default 2000.
	// +optional
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=60000
	TimeoutMilliseconds *int32 `json:"timeoutMilliseconds,omitempty"`
}
