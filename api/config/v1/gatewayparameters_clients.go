package configv1

import "cmp"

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

// CipherSuite is the OpenSSL name of a cipher suite for TLS 1.2.
//
// +kubebuilder:validation:Enum=ECDHE-ECDSA-AES128-GCM-SHA256;ECDHE-RSA-AES128-GCM-SHA256;ECDHE-ECDSA-AES256-GCM-SHA384;ECDHE-RSA-AES256-GCM-SHA384;ECDHE-ECDSA-CHACHA20-POLY1305;ECDHE-RSA-CHACHA20-POLY1305;ECDHE-ECDSA-AES128-SHA;ECDHE-RSA-AES128-SHA;ECDHE-ECDSA-AES256-SHA;ECDHE-RSA-AES256-SHA;AES128-GCM-SHA256;AES256-GCM-SHA384;AES128-SHA;AES256-SHA
type CipherSuite string

// CipherSuites returns the values of CipherSuite.
func CipherSuites() []CipherSuite {
	return []CipherSuite{
		"ECDHE-ECDSA-AES128-GCM-SHA256", "ECDHE-RSA-AES128-GCM-SHA256",
		"ECDHE-ECDSA-AES256-GCM-SHA384", "ECDHE-RSA-AES256-GCM-SHA384",
		"ECDHE-ECDSA-CHACHA20-POLY1305", "ECDHE-RSA-CHACHA20-POLY1305",
		"ECDHE-ECDSA-AES128-SHA", "ECDHE-RSA-AES128-SHA",
		"ECDHE-ECDSA-AES256-SHA", "ECDHE-RSA-AES256-SHA",
		"AES128-GCM-SHA256", "AES256-GCM-SHA384",
		"AES128-SHA", "AES256-SHA",
	}
}

// Curve is a group for the key exchange of TLS.
//
// +kubebuilder:validation:Enum=X25519MLKEM768;X25519;P-256;P-384;P-521
type Curve string

// Curves returns the values of Curve.
func Curves() []Curve { return []Curve{"X25519MLKEM768", "X25519", "P-256", "P-384", "P-521"} }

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

	// Trusts the forwarding headers of proxies with certain addresses, and of no other peer. A Gateway's
	// value replaces that of its class as a whole.
	// +optional
	TrustedProxies *TrustedProxies `json:"trustedProxies,omitempty"`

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

	// Whether adjacent slashes in a path become one, before routes are matched. Backends get the merged path.
	// Default false.
	// +optional
	MergeSlashes *bool `json:"mergeSlashes,omitempty"`

	// Request headers whose lines are joined by commas, before routes are matched. A route's header match then sees the
	// whole value instead of any one line, and so do backends. Default none.
	// +optional
	// +listType=set
	// +kubebuilder:validation:MaxItems=32
	JoinHeaders []ClientHeaderName `json:"joinHeaders,omitempty"`

	// Whether a malformed HTTP/2 request ends only its own stream, or its connection with all other requests.
	// Default TerminateStream if trustedHops or trustedProxies trusts a proxy, and otherwise TerminateConnection.
	// +optional
	OnInvalidMessage *InvalidMessageAction `json:"onInvalidMessage,omitempty"`

	// Maximum total size of the headers of a request or a response, in KiB. Above 300, the limit of 500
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

	// Whether all routes also forward upgrades that clients.upgrades does not list, as nginx does. Protocols that
	// would bypass routes stay excluded. Default false.
	// +optional
	AllowAnyUpgrade *bool `json:"allowAnyUpgrade,omitempty"`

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

	// Seconds after which a UDP session without datagrams in either direction ends. A change ends the
	// open sessions. Default 30.
	// +optional
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=604800
	UDPIdleTimeoutSeconds *int32 `json:"udpIdleTimeoutSeconds,omitempty"`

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

// TrustedProxies identifies the HTTP proxies in front of a Gateway.
//
// +kubebuilder:object:generate=true
// +kubebuilder:validation:XValidation:rule="!(has(self.addressOnly) && self.addressOnly && has(self.replaceHost) && self.replaceHost)",message="replaceHost needs X-Forwarded-Host, which addressOnly discards; remove one of them"
type TrustedProxies struct {
	// Address ranges of the proxies. An empty list trusts no peer. The client address is the last entry of
	// X-Forwarded-For outside these ranges, unless addressHeader or clients.trustedHops selects it.
	// +required
	// +listType=set
	// +kubebuilder:validation:MaxItems=256
	CIDRs []CIDR `json:"cidrs"`

	// Header in which the proxies send the client address, such as CF-Connecting-IP or X-Real-IP. It takes
	// precedence over clients.trustedHops. Leave it unset to use X-Forwarded-For.
	// +optional
	AddressHeader ClientHeaderName `json:"addressHeader,omitempty"`

	// Discards the X-Forwarded-Host, X-Forwarded-Port and X-Forwarded-Proto of the proxies. Default false.
	// +optional
	AddressOnly bool `json:"addressOnly,omitempty"`

	// Makes Ingresses with the dialect IngressNginx use X-Forwarded-Host as the backend's Host, and in the redirect to
	// HTTPS. All routes get only the first entry of that header. The proxies must replace a client's value. Default false.
	// +optional
	ReplaceHost bool `json:"replaceHost,omitempty"`
}

// ClientHeaderName is the name of a request header that describes the client, in any case.
//
// +kubebuilder:validation:MaxLength=64
// +kubebuilder:validation:Pattern=`^[A-Za-z0-9][-A-Za-z0-9]*$`
// +kubebuilder:validation:XValidation:rule="!self.matches('^(?i)(host|(proxy-)?connection|content-length|expect|keep-alive|te|trailer|transfer-encoding|upgrade|forwarded|trace(parent|state)|x-request-id|x-forwarded-(for|host|port|proto|client-cert)|x-(envoy|aether)-.*)$')",message="the proxy manages this header itself; choose another name or remove the setting"
type ClientHeaderName string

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

// InvalidMessageAction selects how a malformed HTTP/2 request is handled.
//
// +kubebuilder:validation:Enum=TerminateConnection;TerminateStream
type InvalidMessageAction string

// Values of InvalidMessageAction.
const (
	TerminateConnection InvalidMessageAction = "TerminateConnection"
	TerminateStream     InvalidMessageAction = "TerminateStream"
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

	// Whether the destination port of a trusted PROXY header becomes X-Forwarded-Port. Port 443 then also sets
	// X-Forwarded-Proto to https, for a load balancer that terminates TLS. Default false.
	// +optional
	UseDestinationPort *bool `json:"useDestinationPort,omitempty"`
}

// ClientTLS holds the TLS requirements for clients.
//
// +kubebuilder:object:generate=true
type ClientTLS struct {
	// Minimum TLS version that clients must use. Default 1.2.
	// +optional
	MinVersion *TLSVersion `json:"minVersion,omitempty"`

	// Maximum TLS version that clients can use. HTTP/3 needs 1.3. Default 1.3.
	// +optional
	MaxVersion *TLSVersion `json:"maxVersion,omitempty"`

	// Groups for the key exchange, in order of preference. They do not apply to HTTP/3. If empty or unset, X25519 and
	// P-256 apply, with X25519MLKEM768 or, where client certificates are verified, with P-384 and P-521.
	// +optional
	// +listType=set
	// +kubebuilder:validation:MaxItems=8
	Curves []Curve `json:"curves,omitempty"`

	// Cipher suites for TLS 1.2, in order of preference. One must fit the key type of each certificate. The suites of
	// TLS 1.3 are fixed. If empty or unset, the ECDHE suites with AES-GCM or ChaCha20 apply.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=32
	CipherSuites []CipherSuite `json:"cipherSuites,omitempty"`

	// Client certificate verification by hostname, on all ports. For its hostname, an entry replaces the
	// Gateway's spec.tls.frontend. Default none.
	// +optional
	// +listType=map
	// +listMapKey=hostname
	// +kubebuilder:validation:MaxItems=128
	ClientCertificates []HostClientCertificates `json:"clientCertificates,omitempty"`

	// Request headers that describe the client's certificate to backends. They also apply with the Gateway's
	// spec.tls.frontend. Every listener removes the values that clients send. Default none.
	// +optional
	// +listType=map
	// +listMapKey=name
	// +kubebuilder:validation:MaxItems=16
	ClientCertificateHeaders []ClientCertificateHeader `json:"clientCertificateHeaders,omitempty"`
}

func effectiveClients(c, g *ClientPolicy) *ClientPolicy {
	cp, gp := orZero(c.ProxyProtocol), orZero(g.ProxyProtocol)
	ct, gt := orZero(c.TLS), orZero(g.TLS)
	keepalive := effectiveKeepalive(orZero(c.TCPKeepalive), orZero(g.TCPKeepalive))
	if c.TCPKeepalive == nil && g.TCPKeepalive == nil {
		keepalive.IdleSeconds = new(int32) // Envoy cannot enable keepalive on an open port: ADR 0043
	}
	hops, proxies := pick(0, g.TrustedHops, c.TrustedHops), cmp.Or(g.TrustedProxies, c.TrustedProxies)
	onInvalid := TerminateConnection
	if proxies == nil && *hops > 0 || len(orZero(proxies).CIDRs) > 0 {
		onInvalid = TerminateStream // A proxy sends the requests of many clients over one connection.
	}
	return &ClientPolicy{
		TrustedHops:    hops,
		TrustedProxies: proxies,
		ProxyProtocol: &ProxyProtocol{
			Mode:               pick(DefaultProxyProtocol, gp.Mode, cp.Mode),
			TrustedCIDRs:       listOf(gp.TrustedCIDRs, cp.TrustedCIDRs),
			UseDestinationPort: pick(false, gp.UseDestinationPort, cp.UseDestinationPort),
		},
		ConnectionLimit: pick(0, g.ConnectionLimit, c.ConnectionLimit),
		TLS: &ClientTLS{
			MinVersion:               pick(DefaultTLSMinVersion, gt.MinVersion, ct.MinVersion),
			MaxVersion:               pick(TLS13, gt.MaxVersion, ct.MaxVersion),
			Curves:                   listOf(gt.Curves, ct.Curves),
			CipherSuites:             listOf(gt.CipherSuites, ct.CipherSuites),
			ClientCertificates:       listOf(gt.ClientCertificates, ct.ClientCertificates),
			ClientCertificateHeaders: listOf(gt.ClientCertificateHeaders, ct.ClientCertificateHeaders),
		},

		HeadersWithUnderscores:   pick(UnderscoresDrop, g.HeadersWithUnderscores, c.HeadersWithUnderscores),
		MergeSlashes:             pick(false, g.MergeSlashes, c.MergeSlashes),
		JoinHeaders:              listOf(g.JoinHeaders, c.JoinHeaders),
		OnInvalidMessage:         pick(onInvalid, g.OnInvalidMessage, c.OnInvalidMessage),
		MaxHeadersKiB:            pick(60, g.MaxHeadersKiB, c.MaxHeadersKiB),
		Upgrades:                 listOf(g.Upgrades, c.Upgrades),
		AllowAnyUpgrade:          pick(false, g.AllowAnyUpgrade, c.AllowAnyUpgrade),
		IdleTimeoutSeconds:       pick(3600, g.IdleTimeoutSeconds, c.IdleTimeoutSeconds),
		StreamIdleTimeoutSeconds: pick(300, g.StreamIdleTimeoutSeconds, c.StreamIdleTimeoutSeconds),
		UDPIdleTimeoutSeconds:    pick(30, g.UDPIdleTimeoutSeconds, c.UDPIdleTimeoutSeconds),
		TCPKeepalive:             keepalive,
		HTTP2:                    effectiveWindows(orZero(c.HTTP2), orZero(g.HTTP2), 1024),
		HTTP3:                    &HTTP3{Enabled: pick(false, orZero(g.HTTP3).Enabled, orZero(c.HTTP3).Enabled)},
	}
}
