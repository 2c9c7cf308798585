package configv1

// TCPKeepalive configures the probes that detect dead peers and keep idle connections open through
// firewalls and load balancers.
//
// +kubebuilder:object:generate=true
type TCPKeepalive struct {
	// Seconds without traffic before the first probe. 0 disables keepalive. Default 60.
	// +optional
	// +kubebuilder:validation:Minimum=0
	// +kubebuilder:validation:Maximum=32767
	IdleSeconds *int32 `json:"idleSeconds,omitempty"`

	// Seconds between probes. Default 10.
	// +optional
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=32767
	IntervalSeconds *int32 `json:"intervalSeconds,omitempty"`

	// Number of unanswered probes after which the connection is closed. Default 3.
	// +optional
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=127
	Probes *int32 `json:"probes,omitempty"`
}

// HTTP2Windows limits how much data a peer may send before the proxy acknowledges it. Larger windows
// speed up transfers over long distances and use more memory.
//
// +kubebuilder:object:generate=true
type HTTP2Windows struct {
	// Window of each stream, in KiB. Default 1024, or 128 for backends if connectionWindowKiB is set.
	// +optional
	// +kubebuilder:validation:Minimum=64
	// +kubebuilder:validation:Maximum=65536
	StreamWindowKiB *int32 `json:"streamWindowKiB,omitempty"`

	// Window of each connection, in KiB. Default 16384, or 131072 for backends if streamWindowKiB is not set either.
	// +optional
	// +kubebuilder:validation:Minimum=64
	// +kubebuilder:validation:Maximum=262144
	ConnectionWindowKiB *int32 `json:"connectionWindowKiB,omitempty"`
}

func effectiveKeepalive(c, g *TCPKeepalive) *TCPKeepalive {
	return &TCPKeepalive{
		IdleSeconds:     pick(60, g.IdleSeconds, c.IdleSeconds),
		IntervalSeconds: pick(10, g.IntervalSeconds, c.IntervalSeconds),
		Probes:          pick(3, g.Probes, c.Probes),
	}
}

func effectiveWindows(c, g *HTTP2Windows, defaultStreamKiB int32) *HTTP2Windows {
	return &HTTP2Windows{
		StreamWindowKiB:     pick(defaultStreamKiB, g.StreamWindowKiB, c.StreamWindowKiB),
		ConnectionWindowKiB: pick(16384, g.ConnectionWindowKiB, c.ConnectionWindowKiB),
	}
}

// effectiveBackendWindows uses large windows only if neither is set, because their ratio decides how many streams
// share a connection.
func effectiveBackendWindows(c, g *HTTP2Windows) *HTTP2Windows {
	if *c == (HTTP2Windows{}) && *g == (HTTP2Windows{}) {
		return &HTTP2Windows{StreamWindowKiB: new(int32(1024)), ConnectionWindowKiB: new(int32(131072))}
	}
	return effectiveWindows(c, g, 128)
}
