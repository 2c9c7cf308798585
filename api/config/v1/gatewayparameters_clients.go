package configv1

// ProxyProtocolMode controls whether connections start with a PROXY protocol header.
//
// +kubebuilder:validation:Enum=Off;Accept;Require
type ProxyProtocolMode string

// Values of ProxyProtocolMode: the header is forbidden, optional or required.
const (
	ProxyProtocolOff     ProxyProtocolMode = "Off"
	ProxyProtocolAccept  ProxyProtocolMode = "Accept"
	ProxyProtocolRequire ProxyProtocolMode = "Require"
)

// TLSVersion is a version of TLS.
//
// +kubebuilder:validation:Enum="1.2";"1.3"
type TLSVersion string

// Values of TLSVersion.
const (
	TLS12 TLSVersion = "1.2"
	TLS13 TLSVersion = "1.3"
)

// CIDR is a range of IPv4 or IPv6 addresses.
//
// +kubebuilder:validation:Format=cidr
// +kubebuilder:validation:MaxLength=64
type CIDR string

// ClientPolicy configures how a Gateway handles client connections.
//
// +kubebuilder:object:generate=true
type ClientPolicy struct {
	// Number of proxies in front of the Gateway whose X-Forwarded-For entries are trusted. Default 0.
	// +optional
	// +kubebuilder:validation:Minimum=0
	// +kubebuilder:validation:Maximum=100
	TrustedHops *int32 `json:"trustedHops,omitempty"`

	// PROXY protocol settings for incoming connections.
	// +optional
	ProxyProtocol *ProxyProtocol `json:"proxyProtocol,omitempty"`

	// Maximum number of concurrent connections per listener on each proxy. 0 means no limit. Default
	// 0.
	// +optional
	// +kubebuilder:validation:Minimum=0
	ConnectionLimit *int32 `json:"connectionLimit,omitempty"`

	// TLS settings for listeners that terminate TLS.
	// +optional
	TLS *ClientTLS `json:"tls,omitempty"`

	// How to handle request headers with an underscore in the name. Drop removes them, Allow forwards
	// them, and Reject responds with 400. Many backends treat x_user and x-user as the same header, so
	// Allow can let clients bypass header filters. Default Drop.
	// +optional
	HeadersWithUnderscores *UnderscoreAction `json:"headersWithUnderscores,omitempty"`

	// Maximum total size of the headers of a request or a response, in KiB. Above 60, the limit of 100
	// headers grows in proportion. Responses may always have 80 KiB. Default 60.
	// +optional
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=8192
	MaxHeadersKiB *int32 `json:"maxHeadersKiB,omitempty"`

	// Protocols besides WebSocket that clients may request in an Upgrade header, such as SPDY/3.1.
	// Protocols that would bypass routes, such as h2c, are not allowed. Default none.
	// +optional
	// +listType=set
	// +kubebuilder:validation:MaxItems=16
	// +kubebuilder:validation:items:MaxLength=64
	// +kubebuilder:validation:items:Pattern=`^[A-Za-z0-9._+-]+(/[A-Za-z0-9._+-]+)?$`
	// +kubebuilder:validation:items:XValidation:rule="!self.matches('^(?i)(h2c?|http|tls|connect(-udp)?)(/.*)?$')",message="an upgrade to HTTP, TLS or CONNECT would let clients bypass routes"
	Upgrades []string `json:"upgrades,omitempty"`

	// Seconds after which a connection without requests is closed. 0 disables the timeout. Default
	// 3600.
	// +optional
	// +kubebuilder:validation:Minimum=0
	// +kubebuilder:validation:Maximum=604800
	IdleTimeoutSeconds *int32 `json:"idleTimeoutSeconds,omitempty"`

	// Seconds after which a request or upgraded connection that transfers no data is ended. A longer
	// route timeout takes precedence, and GRPCRoutes are exempt. 0 disables the timeout. Default 300.
	// +optional
	// +kubebuilder:validation:Minimum=0
	// +kubebuilder:validation:Maximum=604800
	StreamIdleTimeoutSeconds *int32 `json:"streamIdleTimeoutSeconds,omitempty"`

	// TCP keepalive for client connections. Disabled unless this field is set. A change reopens the
	// Gateway's ports, which refuse connections for a moment.
	// +optional
	TCPKeepalive *TCPKeepalive `json:"tcpKeepalive,omitempty"`

	// HTTP/2 flow control for data that clients send.
	// +optional
	HTTP2 *HTTP2Windows `json:"http2,omitempty"`

	// HTTP/3 for HTTPS listeners.
	// +optional
	HTTP3 *HTTP3 `json:"http3,omitempty"`
}

// HTTP3 configures HTTP/3 for clients.
//
// +kubebuilder:object:generate=true
type HTTP3 struct {
	// Whether each HTTPS listener also serves HTTP/3 on the UDP port with its number, and advertises that in
	// the Alt-Svc header. The Gateway's load balancer must support TCP and UDP together. Default false.
	// +optional
	Enabled *bool `json:"enabled,omitempty"`
}

// UnderscoreAction selects how request headers with an underscore in the name are handled.
//
// +kubebuilder:validation:Enum=Drop;Allow;Reject
type UnderscoreAction string

// Values of UnderscoreAction.
const (
	UnderscoresDrop   UnderscoreAction = "Drop"
	UnderscoresAllow  UnderscoreAction = "Allow"
	UnderscoresReject UnderscoreAction = "Reject"
)

// ProxyProtocol configures support for PROXY protocol versions 1 and 2.
//
// +kubebuilder:object:generate=true
type ProxyProtocol struct {
	// Off treats a PROXY header as a client error. Accept reads the header if present. Require closes
	// connections that have no header. Default Off. In YAML, quote "Off" so that it is not parsed as a
	// boolean.
	// +optional
	Mode *ProxyProtocolMode `json:"mode,omitempty"`

	// Address ranges of the peers whose PROXY header is trusted. If empty or unset, all peers are
	// trusted.
	// +optional
	// +listType=set
	// +kubebuilder:validation:MaxItems=64
	TrustedCIDRs []CIDR `json:"trustedCIDRs,omitempty"`
}

// ClientTLS holds the TLS requirements for clients.
//
// +kubebuilder:object:generate=true
type ClientTLS struct {
	// Minimum TLS version that clients must use. Default 1.2.
	// +optional
	MinVersion *TLSVersion `json:"minVersion,omitempty"`
}

func effectiveClients(c, g *ClientPolicy) *ClientPolicy {
	cp, gp := orZero(c.ProxyProtocol), orZero(g.ProxyProtocol)
	ct, gt := orZero(c.TLS), orZero(g.TLS)
	trusted := listOf(gp.TrustedCIDRs, cp.TrustedCIDRs)
	keepalive := effectiveKeepalive(orZero(c.TCPKeepalive), orZero(g.TCPKeepalive))
	if c.TCPKeepalive == nil && g.TCPKeepalive == nil {
		keepalive.IdleSeconds = new(int32) // Envoy cannot enable keepalive on an open port: ADR 0043
	}
	return &ClientPolicy{
		TrustedHops:     pick(0, g.TrustedHops, c.TrustedHops),
		ProxyProtocol:   &ProxyProtocol{Mode: pick(DefaultProxyProtocol, gp.Mode, cp.Mode), TrustedCIDRs: trusted},
		ConnectionLimit: pick(0, g.ConnectionLimit, c.ConnectionLimit),
		TLS:             &ClientTLS{MinVersion: pick(DefaultTLSMinVersion, gt.MinVersion, ct.MinVersion)},

		HeadersWithUnderscores:   pick(UnderscoresDrop, g.HeadersWithUnderscores, c.HeadersWithUnderscores),
		MaxHeadersKiB:            pick(60, g.MaxHeadersKiB, c.MaxHeadersKiB),
		Upgrades:                 listOf(g.Upgrades, c.Upgrades),
		IdleTimeoutSeconds:       pick(3600, g.IdleTimeoutSeconds, c.IdleTimeoutSeconds),
		StreamIdleTimeoutSeconds: pick(300, g.StreamIdleTimeoutSeconds, c.StreamIdleTimeoutSeconds),
		TCPKeepalive:             keepalive,
		HTTP2:                    effectiveWindows(orZero(c.HTTP2), orZero(g.HTTP2), 1024),
		HTTP3:                    &HTTP3{Enabled: pick(false, orZero(g.HTTP3).Enabled, orZero(c.HTTP3).Enabled)},
	}
}
