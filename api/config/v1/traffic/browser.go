package trafficv1

import gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

// SessionCookie keeps a client on one endpoint.
//
// +kubebuilder:object:generate=true
type SessionCookie struct {
	// Name of the cookie. Default: a different name for each rule.
	// +optional
	Name *KeyName `json:"name,omitempty"`

	// Path attribute. Default: the longest path that covers all matches of the rule.
	// +optional
	// +kubebuilder:validation:MaxLength=1024
	// +kubebuilder:validation:Pattern=`^/[!-:<-~]*$`
	Path *string `json:"path,omitempty"`

	// Domain attribute. By default, only the request's host gets the cookie.
	// +optional
	Domain *gatewayv1.PreciseHostname `json:"domain,omitempty"`

	// Lifetime of the session, in seconds. By default, it lasts until the browser closes.
	// +optional
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=34560000
	MaxAgeSeconds *int32 `json:"maxAgeSeconds,omitempty"`

	// SameSite attribute. None implies secure. Default Lax.
	// +optional
	// +kubebuilder:validation:Enum=Lax;Strict;None
	SameSite *string `json:"sameSite,omitempty"`

	// Sets the Secure attribute on HTTP listeners too, for TLS that ends at a load balancer.
	// +optional
	Secure bool `json:"secure,omitempty"`
}

// GRPCWeb translates gRPC-Web calls to gRPC.
//
// +kubebuilder:object:generate=true
type GRPCWeb struct {
	// Other origins whose pages may call the route, as in the CORS filter of an HTTPRoute. Default none.
	// +optional
	// +listType=set
	// +kubebuilder:validation:MaxItems=64
	AllowOrigins []gatewayv1.CORSOrigin `json:"allowOrigins,omitempty"`

	// Lets those pages send cookies.
	// +optional
	AllowCredentials bool `json:"allowCredentials,omitempty"`

	// Response metadata that those pages may read, in addition to the gRPC status.
	// +optional
	// +listType=set
	// +kubebuilder:validation:MaxItems=32
	ExposeHeaders []KeyName `json:"exposeHeaders,omitempty"`
}
