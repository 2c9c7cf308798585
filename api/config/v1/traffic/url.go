package trafficv1

import gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

// Rewrite replaces the paths that match a regular expression.
//
// +kubebuilder:object:generate=true
type Rewrite struct {
	// RE2 expression that must match the whole path, without the query. The path is not percent-decoded.
	// +required
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=1024
	Pattern string `json:"pattern"`

	// New path, with an optional query. $1 to $9 stand for the pattern's groups, $0 for the whole path, and $$ for
	// a dollar sign.
	// +required
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=1024
	Path string `json:"path"`

	// Discards the request's query. By default, it is kept, after any query in path.
	// +optional
	DropQuery bool `json:"dropQuery,omitempty"`
}

// Redirect sends the client to another URL if the path matches a regular expression.
//
// +kubebuilder:object:generate=true
type Redirect struct {
	Rewrite `json:",inline"`

	// Scheme of the new URL. Default: that of the request.
	// +optional
	// +kubebuilder:validation:Enum=http;https
	Scheme *string `json:"scheme,omitempty"`

	// Host of the new URL. Default: that of the request.
	// +optional
	Hostname *gatewayv1.PreciseHostname `json:"hostname,omitempty"`

	// Port of the new URL. Default: the well-known port of scheme if that is set, or else the listener's port.
	// +optional
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=65535
	Port *int32 `json:"port,omitempty"`

	// Status of the response. Default 302.
	// +optional
	// +kubebuilder:validation:Enum=301;302;303;307;308
	StatusCode *int32 `json:"statusCode,omitempty"`
}
