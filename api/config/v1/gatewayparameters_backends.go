package configv1

import "cmp"

// BackendPolicy configures how a Gateway connects to backends.
//
// +kubebuilder:object:generate=true
type BackendPolicy struct {
	// Milliseconds to wait for a connection before trying another endpoint. TLS connections get 1000
	// more for the handshake. Default 1500.
	// +optional
	// +kubebuilder:validation:Minimum=10
	// +kubebuilder:validation:Maximum=120000
	ConnectTimeoutMilliseconds *int32 `json:"connectTimeoutMilliseconds,omitempty"`

	// Seconds after which a connection without requests is closed. Keep it below the backends' own
	// keep-alive timeout. 0 disables the timeout. Default 1 for HTTP/1.1 and 60 for HTTP/2.
	// +optional
	// +kubebuilder:validation:Minimum=0
	// +kubebuilder:validation:Maximum=604800
	IdleTimeoutSeconds *int32 `json:"idleTimeoutSeconds,omitempty"`

	// TCP keepalive for backend connections. The total time, idleSeconds + intervalSeconds * probes,
	// also limits how long a backend may leave sent data unacknowledged, or read nothing. With the default
	// values, the proxy probes more often, and gives up within 30 s on a backend that answers no packet.
	// +optional
	TCPKeepalive *TCPKeepalive `json:"tcpKeepalive,omitempty"`

	// HTTP/2 flow control for data that backends send.
	// +optional
	HTTP2 *HTTP2Windows `json:"http2,omitempty"`

	// Fixed kernel memory for the unread data of each HTTP/1.1 or TCP backend connection, in KiB. A slow download holds this
	// much, and a fast one gets at most this much per round trip to the backend. Linux allows up to twice the node's
	// net.core.rmem_max, which is often 416 KiB in all. Default 0, which lets the buffer grow while memory is free.
	// +optional
	// +kubebuilder:validation:Minimum=0
	// +kubebuilder:validation:Maximum=65536
	// +kubebuilder:validation:XValidation:rule="self == 0 || self >= 128",message="must be 0, or at least 128"
	ReceiveBufferKiB *int32 `json:"receiveBufferKiB,omitempty"`

	// Size of the largest request body that can be retried, in KiB. Each upload in progress holds up to
	// this much proxy memory. Larger bodies are still forwarded. Default 1024.
	// +optional
	// +kubebuilder:validation:Minimum=32
	// +kubebuilder:validation:Maximum=16384
	RetryBufferKiB *int32 `json:"retryBufferKiB,omitempty"`

	// Size of the largest request body that is collected before the backend is called, in KiB. It applies to the
	// dialect IngressNginx, and to requestBuffering in a TrafficPolicy. Each such upload holds up to this much proxy
	// memory. Default 1024.
	// +optional
	// +kubebuilder:validation:Minimum=32
	// +kubebuilder:validation:Maximum=131072
	RequestBufferKiB *int32 `json:"requestBufferKiB,omitempty"`

	// Temporary ejection of endpoints whose connections fail or whose requests time out.
	// +optional
	OutlierDetection *OutlierDetection `json:"outlierDetection,omitempty"`

	// Whether HTTPRoutes and GRPCRoutes may use Services of type ExternalName. The author of such a Service
	// can reach most addresses that the proxy can reach, without a ReferenceGrant. If the GatewayClass's
	// parameters set false, a Gateway cannot override it. Default false.
	// +optional
	AllowExternalNames *bool `json:"allowExternalNames,omitempty"`

	// Whether a TrafficPolicy may use TLS to backends without verifying their certificates. If the GatewayClass's
	// parameters set false, a Gateway cannot override it. Default false, but true for the annotations of Ingresses.
	// +optional
	AllowUnverifiedTLS *bool `json:"allowUnverifiedTLS,omitempty"`

	// Whether the processor of an InspectionPolicy may use the mode StreamedBody. The proxy cannot slow down the answers
	// of such a service, so they can exhaust its memory. If the GatewayClass's parameters set false, a Gateway cannot
	// override it. Default false.
	// +optional
	AllowStreamedProcessing *bool `json:"allowStreamedProcessing,omitempty"`
}

// OutlierDetection configures the ejection of failing endpoints.
//
// +kubebuilder:object:generate=true
type OutlierDetection struct {
	// Whether to eject endpoints. Disable it if requests to healthy endpoints often reach their route's
	// timeout. Default true.
	// +optional
	Enabled *bool `json:"enabled,omitempty"`
}

// permission returns a setting that is false by default, and that a GatewayClass can deny to its Gateways.
func permission(class, gateway *bool) *bool {
	if class != nil && !*class {
		return class
	}
	return pick(false, gateway, class)
}

// effectiveBackends leaves IdleTimeoutSeconds nil if it is unset, because its default depends on the
// backend's protocol.
func effectiveBackends(c, g *BackendPolicy) *BackendPolicy {
	return &BackendPolicy{
		AllowExternalNames:         permission(c.AllowExternalNames, g.AllowExternalNames),
		AllowUnverifiedTLS:         permission(c.AllowUnverifiedTLS, g.AllowUnverifiedTLS),
		AllowStreamedProcessing:    permission(c.AllowStreamedProcessing, g.AllowStreamedProcessing),
		ConnectTimeoutMilliseconds: pick(1500, g.ConnectTimeoutMilliseconds, c.ConnectTimeoutMilliseconds),
		IdleTimeoutSeconds:         cmp.Or(g.IdleTimeoutSeconds, c.IdleTimeoutSeconds),
		TCPKeepalive:               effectiveKeepalive(orZero(c.TCPKeepalive), orZero(g.TCPKeepalive)),
		ReceiveBufferKiB:           pick(0, g.ReceiveBufferKiB, c.ReceiveBufferKiB),
		RetryBufferKiB:             pick(1024, g.RetryBufferKiB, c.RetryBufferKiB),
		RequestBufferKiB:           pick(1024, g.RequestBufferKiB, c.RequestBufferKiB),
		OutlierDetection:           &OutlierDetection{Enabled: pick(true, orZero(g.OutlierDetection).Enabled, orZero(c.OutlierDetection).Enabled)},
		HTTP2:                      effectiveBackendWindows(orZero(c.HTTP2), orZero(g.HTTP2)),
	}
}
