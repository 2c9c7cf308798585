package configv1

import gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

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
