package trafficv1

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"
)

// TrafficPolicy configures limits, timeouts, rewrites, responses and backend connections for HTTP and gRPC
// requests on Gateways. By default, each rule uses only the most specific policy that targets it.
// It also configures the backend connections of TCPRoutes, TLSRoutes and Services in the mesh.
//
// +kubebuilder:object:root=true
// +kubebuilder:resource:path=trafficpolicies,scope=Namespaced,categories=aether
// +kubebuilder:subresource:status
// +kubebuilder:metadata:annotations="helm.sh/resource-policy=keep"
// +kubebuilder:metadata:labels="gateway.networking.k8s.io/policy=Inherited"
// +kubebuilder:printcolumn:name="Target",type=string,JSONPath=`.spec.targetRefs[0].name`
// +kubebuilder:printcolumn:name="Accepted",type=string,JSONPath=`.status.ancestors[0].conditions[?(@.type=="Accepted")].status`
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
type TrafficPolicy struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// Targets of the policy, and the settings for their requests.
	// +required
	Spec TrafficPolicySpec `json:"spec"`

	// +optional
	Status gatewayv1.PolicyStatus `json:"status,omitzero"`
}

// TrafficPolicyList is a list of TrafficPolicies.
//
// +kubebuilder:object:root=true
type TrafficPolicyList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []TrafficPolicy `json:"items"`
}

// TrafficPolicySpec holds the targets and settings of a TrafficPolicy. A policy without settings exempts
// its targets from less specific policies.
//
// +kubebuilder:object:generate=true
// +kubebuilder:validation:XValidation:rule="!has(self.proxyProtocol) || self.targetRefs.all(t, t.kind in ['TCPRoute', 'TLSRoute'])",message="with proxyProtocol, each target must be a TCPRoute or TLSRoute"
// +kubebuilder:validation:XValidation:rule="!(has(self.binding) && self.binding || has(self.merge) && self.merge) || !self.targetRefs.exists(t, t.kind in ['TCPRoute', 'TLSRoute', 'Service'])",message="binding and merge do not apply to a TCPRoute, TLSRoute or Service"
type TrafficPolicySpec struct {
	// Gateways, ListenerSets, HTTPRoutes, GRPCRoutes, TCPRoutes, TLSRoutes or Services in the policy's namespace.
	// sectionName selects one listener, named rule or named port. The last three kinds support only loadBalancer and
	// circuitBreaker, and the routes among them also proxyProtocol.
	// +required
	// +listType=atomic
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=16
	// +kubebuilder:validation:items:XValidation:rule="self.group == 'gateway.networking.k8s.io' && self.kind in ['Gateway', 'ListenerSet', 'HTTPRoute', 'GRPCRoute', 'TCPRoute', 'TLSRoute'] || size(self.group) == 0 && self.kind == 'Service'",message="a target must be a Gateway, ListenerSet, HTTPRoute, GRPCRoute, TCPRoute or TLSRoute of group gateway.networking.k8s.io, or a Service with an empty group"
	// +kubebuilder:validation:items:XValidation:rule="!has(self.sectionName) || !(self.kind in ['TCPRoute', 'TLSRoute'])",message="a TCPRoute or TLSRoute has only one rule; remove sectionName"
	TargetRefs []gatewayv1.LocalPolicyTargetReferenceWithSectionName `json:"targetRefs"`

	// Applies the policy even where a more specific one exists. That policy cannot replace or lift its settings.
	// +optional
	Binding bool `json:"binding,omitempty"`

	// Keeps the settings of less specific policies that this policy does not set. By default, it replaces them all.
	// +optional
	Merge bool `json:"merge,omitempty"`

	// Compression of responses.
	// +optional
	Compression *Compression `json:"compression,omitempty"`

	// Limits on the request rate. A request that exceeds any of them gets 429. Each proxy counts separately, unless a limit is shared.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=4
	RateLimits []RateLimit `json:"rateLimits,omitempty"`

	// Number of requests, including WebSockets, that one client address may have in progress on all targets together.
	// A further request gets 429. Each proxy counts separately. Default unlimited.
	// +optional
	// +kubebuilder:validation:Minimum=1
	MaxActiveRequestsPerClient *int32 `json:"maxActiveRequestsPerClient,omitempty"`

	// Size of the largest request body, in KiB. A larger request gets 413. Default unlimited.
	// +optional
	// +kubebuilder:validation:Minimum=1
	MaxRequestBodyKiB *int32 `json:"maxRequestBodyKiB,omitempty"`

	// Request bodies that the proxy collects before it calls the backend. KnownLength buffers those whose
	// Content-Length is within the Gateway's backends.requestBufferKiB. Full also buffers those without a length, and
	// answers 413 if one exceeds that size. Upgrades and gRPC calls are never buffered. Default Disabled.
	// +optional
	RequestBuffering RequestBuffering `json:"requestBuffering,omitempty"`

	// Timeouts for rules that set none.
	// +optional
	Timeouts *Timeouts `json:"timeouts,omitempty"`

	// Retries for rules without a retry field.
	// +optional
	Retry *Retry `json:"retry,omitempty"`

	// Lets the retry of a rule or policy repeat a POST, PATCH or gRPC call after a reset or an attempt that timed out.
	// The backend may then process the request more than once. Default false.
	// +optional
	RetryNonIdempotent *bool `json:"retryNonIdempotent,omitempty"`

	// Selection of the endpoint within each backend.
	// +optional
	LoadBalancer *LoadBalancer `json:"loadBalancer,omitempty"`

	// Limits on the use of each backend by one proxy. A request that exceeds them gets 503.
	// +optional
	CircuitBreaker *CircuitBreaker `json:"circuitBreaker,omitempty"`

	// Probes that each proxy sends to each endpoint.
	// +optional
	HealthCheck *HealthCheck `json:"healthCheck,omitempty"`

	// TLS without verification, for backends that have no BackendTLSPolicy. The Gateway's parameters must set
	// backends.allowUnverifiedTLS.
	// +optional
	BackendTLS *BackendTLS `json:"backendTLS,omitempty"`

	// Cookie sessions for rules without sessionPersistence.
	// +optional
	SessionCookie *SessionCookie `json:"sessionCookie,omitempty"`

	// Redirects with capture groups. The first that matches applies, before directResponse and rewrites.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=16
	Redirects []Redirect `json:"redirects,omitempty"`

	// Path rewrites with capture groups. The first that matches applies, in place of a rule's own path rewrite.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=16
	Rewrites []Rewrite `json:"rewrites,omitempty"`

	// Response to send instead of calling a backend. AuthPolicies and rate limits apply first.
	// +optional
	DirectResponse *DirectResponse `json:"directResponse,omitempty"`

	// Pages for the error responses of HTTPRoutes. The first that lists a status applies.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=8
	ErrorPages []ErrorPage `json:"errorPages,omitempty"`

	// Lets GRPCRoutes serve gRPC-Web calls.
	// +optional
	GRPCWeb *GRPCWeb `json:"grpcWeb,omitempty"`

	// Starts each backend connection of a TCPRoute or TLSRoute with a PROXY protocol header.
	// +optional
	ProxyProtocol *ProxyProtocol `json:"proxyProtocol,omitempty"`
}

// RequestBuffering selects the request bodies that are buffered.
//
// +kubebuilder:validation:Enum=Disabled;KnownLength;Full
type RequestBuffering string

// The values of RequestBuffering.
const (
	BufferingDisabled    RequestBuffering = "Disabled"
	BufferingKnownLength RequestBuffering = "KnownLength"
	BufferingFull        RequestBuffering = "Full"
)

// Compression configures the compression of responses.
//
// +kubebuilder:object:generate=true
type Compression struct {
	// Algorithms to offer. The first is used if the client accepts it as much as any other.
	// +required
	// +listType=set
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=3
	Algorithms []CompressionAlgorithm `json:"algorithms"`

	// Smallest Content-Length to compress, in bytes. Default 256.
	// +optional
	// +kubebuilder:validation:Minimum=0
	MinBytes *int32 `json:"minBytes,omitempty"`

	// Media types to compress, without parameters. Default: common text, JSON, JavaScript, XML, SVG and WebAssembly types.
	// +optional
	// +listType=set
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=32
	// +kubebuilder:validation:items:MaxLength=127
	// +kubebuilder:validation:items:Pattern=`^[a-z0-9][a-z0-9.+_-]*/[a-z0-9][a-z0-9.+_-]*$`
	ContentTypes []string `json:"contentTypes,omitempty"`
}

// CompressionAlgorithm is a content coding.
//
// +kubebuilder:validation:Enum=Gzip;Brotli;Zstd
type CompressionAlgorithm string

// The values of CompressionAlgorithm.
const (
	CompressionGzip   CompressionAlgorithm = "Gzip"
	CompressionBrotli CompressionAlgorithm = "Brotli"
	CompressionZstd   CompressionAlgorithm = "Zstd"
)

// RateLimit is a token bucket that refills continuously.
//
// +kubebuilder:object:generate=true
// +kubebuilder:validation:XValidation:rule="has(self.header) == (has(self.per) && self.per == 'Header')",message="header must be set if and only if per is Header"
type RateLimit struct {
	// Number of requests to allow in each unit of time.
	// +required
	// +kubebuilder:validation:Minimum=1
	Requests int32 `json:"requests"`

	// Unit of time.
	// +required
	Unit RateLimitUnit `json:"unit"`

	// Number of requests to allow at once after a quiet period. Defaults to requests.
	// +optional
	// +kubebuilder:validation:Minimum=1
	Burst *int32 `json:"burst,omitempty"`

	// Requests that share the limit: all those of a route, or those of a route that have the same client address
	// or the same value of a header. Default Route.
	// +optional
	Per *RateLimitKey `json:"per,omitempty"`

	// Name of the header. Requests without it share one limit.
	// +optional
	Header *KeyName `json:"header,omitempty"`

	// Whether all proxies of a Gateway share one count, in the installation's Valkey or Redis. While that store is
	// missing or unavailable, each proxy counts separately. Default false.
	// +optional
	Shared bool `json:"shared,omitempty"`
}

// RateLimitUnit is the period of a rate limit.
//
// +kubebuilder:validation:Enum=Second;Minute;Hour;Day
type RateLimitUnit string

// The values of RateLimitUnit.
const (
	RateLimitSecond RateLimitUnit = "Second"
	RateLimitMinute RateLimitUnit = "Minute"
	RateLimitHour   RateLimitUnit = "Hour"
	RateLimitDay    RateLimitUnit = "Day"
)

// RateLimitKey selects the requests that share a rate limit.
//
// +kubebuilder:validation:Enum=Route;ClientAddress;Header
type RateLimitKey string

// The values of RateLimitKey.
const (
	RateLimitPerRoute         RateLimitKey = "Route"
	RateLimitPerClientAddress RateLimitKey = "ClientAddress"
	RateLimitPerHeader        RateLimitKey = "Header"
)

// KeyName is the name of a header, cookie or query parameter.
//
// +kubebuilder:validation:MaxLength=256
// +kubebuilder:validation:Pattern=`^[A-Za-z0-9_.-]+$`
type KeyName string

// Timeouts has the meaning of the timeouts of an HTTPRoute rule.
//
// +kubebuilder:object:generate=true
type Timeouts struct {
	// Time from the end of the request to the end of the response, including retries, such as 30s. 0s disables it.
	// +optional
	// +kubebuilder:validation:XValidation:rule="self.matches('^([0-9]{1,5}(h|m|s|ms)){1,4}$')",message="use whole numbers with the unit h, m, s or ms, such as 30s or 1500ms"
	Request *gatewayv1.Duration `json:"request,omitempty"`

	// Time for one attempt. 0s disables it.
	// +optional
	// +kubebuilder:validation:XValidation:rule="self.matches('^([0-9]{1,5}(h|m|s|ms)){1,4}$')",message="use whole numbers with the unit h, m, s or ms, such as 30s or 1500ms"
	BackendRequest *gatewayv1.Duration `json:"backendRequest,omitempty"`

	// Time without data in either direction that ends a request, WebSocket or gRPC stream. It replaces the Gateway's
	// stream idle timeout, and also applies to rules with their own timeouts. 0s disables it.
	// +optional
	// +kubebuilder:validation:XValidation:rule="self.matches('^([0-9]{1,5}(h|m|s|ms)){1,4}$')",message="use whole numbers with the unit h, m, s or ms, such as 30s or 1500ms"
	Idle *gatewayv1.Duration `json:"idle,omitempty"`
}

// Retry has the meaning of the retry field of an HTTPRoute rule.
//
// +kubebuilder:object:generate=true
type Retry struct {
	// Number of retries after the first attempt. 0 disables all retries. Default 2.
	// +optional
	// +kubebuilder:validation:Minimum=0
	// +kubebuilder:validation:Maximum=20
	Attempts *int32 `json:"attempts,omitempty"`

	// Response statuses to retry, by default for all methods. Failed connections are always retried. Resets and attempts that
	// time out are retried for idempotent methods.
	// +optional
	// +listType=set
	// +kubebuilder:validation:MaxItems=32
	// +kubebuilder:validation:items:Minimum=400
	// +kubebuilder:validation:items:Maximum=599
	Codes []int32 `json:"codes,omitempty"`

	// Limits codes to the methods GET, HEAD, OPTIONS, TRACE, PUT and DELETE. Default false.
	// +optional
	CodesOnlyIfIdempotent bool `json:"codesOnlyIfIdempotent,omitempty"`

	// Average wait before a retry, such as 100ms. Default none.
	// +optional
	// +kubebuilder:validation:XValidation:rule="self.matches('^([0-9]{1,5}(h|m|s|ms)){1,4}$')",message="use whole numbers with the unit h, m, s or ms, such as 30s or 1500ms"
	Backoff *gatewayv1.Duration `json:"backoff,omitempty"`
}
