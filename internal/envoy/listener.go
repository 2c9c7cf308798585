package envoy

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	listenerv3 "github.com/envoyproxy/go-control-plane/envoy/config/listener/v3"
	inspectorv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/listener/tls_inspector/v3"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"aether.io/aether/internal/envoy/check"
	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/envoy/wire"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
)

// Listener is one bound TCP port of one Gateway.
type Listener struct {
	Name          string // <ns>/<gateway>/<port>
	Address       string // IP to bind
	Port          uint32 // port to bind, including any port offset
	Chains        []Chain
	Streams       []StreamChain
	ProxyProtocol ProxyProtocol
	Keepalive     wire.Keepalive // a change requires a new socket
	Origin        []object.Key
}

// Chain is a filter chain. It serves one route table on the connections that it matches.
type Chain struct {
	Name      string   // the route table's name: <ns>/<gateway>/<port> for HTTP, <ns>/<gateway>/<section> for HTTPS
	SNI       []string // server names, exact or "*.x"; empty matches all; requires Secrets
	Secrets   []string // SDS names of the certificates; empty means plain HTTP
	PerHost   bool     // use one scope per host plus a fallback scope, instead of a single scope
	AccessLog string   // path of the JSON Lines access log; empty disables it
	Collector bool     // export access logs and traces to the Collector

	TrustedHops uint32 // number of proxies in front whose X-Forwarded-* headers are trusted
	Port        uint32 // port that clients connect to, used for X-Forwarded-Port
	HTTP        hcm.Settings
	AltSvc      bool // advertise HTTP/3; requires a [QUICListener] with the same chain

	MinTLS13 bool // require TLS 1.3; otherwise the minimum is TLS 1.2
	Clients  ClientCertificates
	Groups   []CertificateGroup
	Verified []hcm.VerifiedHost // the hosts whose requests need a connection with their own Clients
}

// CertificateGroup assigns certificates to some of a chain's server names. Envoy ignores the case of
// SNI when it selects a filter chain, but not when it selects a certificate: a name with capitals gets
// the chain's first one. Each group therefore becomes a copy of the chain with its own certificates.
type CertificateGroup struct {
	SNI     []string
	Secrets []string           // the first covers every name in SNI, and is not the first of another group without Clients
	Clients ClientCertificates // replaces the chain's, unless it is zero

	// Own names the copy after its server name, so that several groups can have the same Secrets.
	Own     bool
	Headers []hcm.CertificateHeader // set in addition to those of the chain
}

// variants returns each chain, followed by a copy for each of its certificate groups.
func (l Listener) variants() []chainVariant {
	var list []chainVariant
	for _, c := range l.Chains {
		list = append(list, chainVariant{Chain: c})
		for _, g := range c.Groups {
			v := chainVariant{c, "|" + strings.Join(g.Secrets, ","), g.Own}
			v.SNI, v.Secrets = g.SNI, g.Secrets
			if g.Clients != (ClientCertificates{}) {
				v.Clients, v.suffix = g.Clients, "|clients|"+g.SNI[0]
			}
			if g.Own {
				v.suffix, v.HTTP.CertificateHeaders = "|host|"+g.SNI[0], slices.Concat(c.HTTP.CertificateHeaders, g.Headers)
			}
			list = append(list, v)
		}
	}
	return list
}

// chainVariant is a chain, or its copy for one certificate group.
type chainVariant struct {
	Chain
	suffix string // appended to the chain's name
	own    bool   // see [CertificateGroup.Own]
}

const (
	// handshakeTimeout limits how long a client may take to send its SNI and to complete the TLS
	// handshake.
	handshakeTimeout = 10 * time.Second

	// secretWait limits how long a missing SDS secret delays a listener's other filter chains. The
	// affected chain rejects connections until the secret arrives.
	secretWait = 5 * time.Second
)

// Validate returns an *InvalidError if Envoy would reject the listener.
func (l Listener) Validate() error {
	return withOrigin(l.Origin, within("listener "+l.Name, l.check()))
}

func (l Listener) check() error {
	if err := check.Name(l.Name); err != nil {
		return within("name", err)
	}
	if err := check.IP(l.Address); err != nil {
		return within("address", err)
	}
	if err := check.Port(l.Port); err != nil {
		return within(fmt.Sprintf("port %d", l.Port), err)
	}
	if err := l.ProxyProtocol.check(); err != nil {
		return within("PROXY protocol", err)
	}
	if len(l.Chains)+len(l.Streams) == 0 {
		return invalid("chains", "at least one is required")
	}
	var names, matches []string
	for _, c := range l.variants() {
		if err := c.check(); err != nil {
			return within("chain "+c.Name, err)
		}
		names = append(names, c.Name+c.suffix)
		matches = append(matches, c.matches()...)
	}
	for _, s := range l.Streams {
		if err := s.check(); err != nil {
			return within("chain "+s.name(), err)
		}
		names, matches = append(names, s.name()), append(matches, s.matches())
	}
	if name, ok := check.Duplicate(names); ok {
		return invalid("chain "+name, "is listed more than once")
	}
	if by, ok := check.Duplicate(matches); ok {
		return invalid("chains", "more than one chain matches %s", by)
	}
	return nil
}

func (c Chain) check() error {
	if err := check.Table(c.Name); err != nil {
		return within("name", err)
	}
	if len(c.SNI) > 0 && len(c.Secrets) == 0 {
		return invalid("server names", "a certificate is required")
	}
	for _, name := range c.SNI {
		if name == anyHost {
			return invalid("server names", "use an empty list instead of * to match all names")
		}
		if err := check.Host(name); err != nil {
			return within(fmt.Sprintf("server name %q", name), err)
		}
	}
	for _, name := range c.Secrets {
		if err := check.Name(name); err != nil {
			return within("secret", err)
		}
	}
	if len(c.Secrets) == 0 && (c.Clients != ClientCertificates{} || c.MinTLS13) {
		return invalid("TLS", "a certificate is required")
	}
	if c.Clients.Trust != "" {
		if err := check.Name(c.Clients.Trust); err != nil {
			return within("trust", err)
		}
	} else if c.Clients.Optional {
		return invalid("trust", "CA certificates are required for optional client verification")
	}
	for _, h := range c.Verified {
		if err := check.Host(h.Host); err != nil {
			return within(fmt.Sprintf("GatewayParameters clients.tls.clientCertificates: hostname %q", h.Host), err)
		}
	}
	if c.Port > math.MaxUint16 {
		return invalid("port", "%d is not a valid port", c.Port)
	}
	if strings.ContainsAny(c.AccessLog, "\x00\r\n") {
		return invalid("access log", "path must not contain a line break or NUL")
	}
	return within("HTTP settings", c.HTTP.Validate())
}

// The results of matches for chains without server names.
const (
	plainConnections = "plain connections"
	everyServerName  = "every server name"
)

// matches describes the connections that the chain matches. Each entry must be unique within a listener.
func (c Chain) matches() []string {
	switch {
	case len(c.Secrets) == 0:
		return []string{plainConnections}
	case len(c.SNI) == 0:
		return []string{everyServerName}
	}
	return c.SNI
}

// Resource validates and encodes the listener.
func (l Listener) Resource() (*resource.Resource, error) {
	if err := l.Validate(); err != nil {
		return nil, err
	}
	m := &listenerv3.Listener{
		Name:                          l.Name,
		Address:                       wire.SocketAddress(l.Address, l.Port),
		PerConnectionBufferLimitBytes: wrapperspb.UInt32(bufferLimit),
		// With SO_REUSEPORT, a second process could bind the port and take part of the traffic.
		EnableReusePort: wrapperspb.Bool(false),
		TcpKeepalive:    l.Keepalive.Encode(),
		// Without SO_REUSEPORT, the worker that wakes first would accept most connections.
		ConnectionBalanceConfig: &listenerv3.Listener_ConnectionBalanceConfig{
			BalanceType: &listenerv3.Listener_ConnectionBalanceConfig_ExactBalance_{ExactBalance: &listenerv3.Listener_ConnectionBalanceConfig_ExactBalance{}},
		},
	}
	tls := slices.ContainsFunc(l.Streams, func(s StreamChain) bool { return s.TLS })
	for _, c := range l.Chains {
		tls = tls || len(c.Secrets) > 0
	}
	for _, c := range l.variants() {
		for _, peers := range l.ProxyProtocol.httpPeerGroups(c.HTTP.Proxies) {
			chain, err := c.encode(tls, peers)
			if err != nil {
				return nil, withOrigin(l.Origin, within("listener "+l.Name+": chain "+c.Name, err))
			}
			m.FilterChains = append(m.FilterChains, chain)
		}
	}
	if err := cmp.Or(l.addListenerFilters(m, tls), l.addStreams(m)); err != nil {
		return nil, withOrigin(l.Origin, within("listener "+l.Name, err))
	}
	return encode(l.Name, m, l.Origin)
}

// addListenerFilters adds the PROXY protocol and TLS inspector listener filters, if needed.
func (l Listener) addListenerFilters(m *listenerv3.Listener, tls bool) error {
	if l.ProxyProtocol.Mode != ProxyOff {
		f, err := l.ProxyProtocol.filter()
		if err != nil {
			return err
		}
		m.ListenerFilters = append(m.ListenerFilters, f)
	}
	if tls {
		config, err := wire.Pack(&inspectorv3.TlsInspector{})
		if err != nil {
			return err
		}
		m.ListenerFilters = append(m.ListenerFilters, &listenerv3.ListenerFilter{
			Name:       "envoy.filters.listener.tls_inspector",
			ConfigType: &listenerv3.ListenerFilter_TypedConfig{TypedConfig: config},
		})
	}
	if len(m.GetListenerFilters()) > 0 {
		m.ListenerFiltersTimeout = durationpb.New(handshakeTimeout)
	}
	return nil
}

func (c Chain) connectionManager(peers peerGroup) hcm.Config {
	return hcm.Config{
		Table:       c.Name,
		PerHost:     c.PerHost,
		AccessLog:   c.AccessLog,
		Collector:   c.Collector,
		TrustedHops: c.TrustedHops,
		Port:        c.Port,
		AltSvc:      c.AltSvc,
		Settings:    c.HTTP,
		Direct:      peers.direct,
		Untrusted:   peers.untrusted,
		Certificates: hcm.Certificates{
			Plain: len(c.Secrets) == 0, Requested: c.Clients.Trust != "", Unverified: c.Clients.Optional, Host: c.Clients.Host, Hosts: c.Verified,
			Label: c.Clients.Label,
		},
	}
}

// encode builds the filter chain for one group of peers. inspected means that the listener has a TLS
// inspector, so a plaintext chain can match on the transport protocol.
func (c chainVariant) encode(inspected bool, peers peerGroup) (*listenerv3.FilterChain, error) {
	manager := c.connectionManager(peers)
	manager.OneOfMany = c.own
	http, err := manager.Filter()
	if err != nil {
		return nil, err
	}
	m := &listenerv3.FilterChain{Name: c.Name + c.suffix + peers.suffix, Filters: []*listenerv3.Filter{http}}
	match := &listenerv3.FilterChainMatch{DirectSourcePrefixRanges: wire.Ranges(peers.cidrs), SourcePrefixRanges: wire.Ranges(peers.sources)}
	switch {
	case len(c.Secrets) > 0:
		match.TransportProtocol, match.ServerNames = "tls", c.SNI
		m.TransportSocketConnectTimeout = durationpb.New(handshakeTimeout)
		m.TransportSocket, err = c.transportSocket("h2", "http/1.1")
	case inspected:
		match.TransportProtocol = "raw_buffer"
	}
	if !proto.Equal(match, &listenerv3.FilterChainMatch{}) {
		m.FilterChainMatch = match
	}
	return m, err
}
