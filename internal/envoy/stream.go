package envoy

import (
	"fmt"
	"time"

	listenerv3 "github.com/envoyproxy/go-control-plane/envoy/config/listener/v3"
	valuev3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/common/set_filter_state/v3"
	statev3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/network/set_filter_state/v3"
	"google.golang.org/protobuf/types/known/durationpb"

	"aether.io/aether/internal/envoy/check"
	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/envoy/wire"
)

// StreamChain is a filter chain that forwards connections without interpreting them. It refers to its
// [TCPProxy] by name, because Envoy drains the connections of a chain that changes (ADR 0059).
type StreamChain struct {
	Table string // the listener's name in runtime keys and logs
	TLS   bool   // match TLS connections by Host; otherwise the chain must be the only one of its port
	Host  string // exact, "*.x" or "*"
	Proxy string // the name of a TCPProxy; empty closes every connection

	Secrets  []string // SDS names of the certificates; empty passes TLS through
	MinTLS13 bool
	MaxTLS12 bool
	Curves   []string
	Ciphers  []string
	Clients  ClientCertificates
}

const (
	// proxyWait limits how long a TCPProxy, which waits for its clusters, delays a listener's other filter
	// chains. The affected chain closes connections until it arrives.
	proxyWait = 5 * time.Second

	// optionalHeaderWait is how long a TCP listener waits for an optional PROXY header. The client of a
	// protocol in which the server speaks first sends nothing.
	optionalHeaderWait = 2 * time.Second

	// TCPProxyType is the type URL with which a chain refers to its TCPProxy.
	TCPProxyType = "type.googleapis.com/envoy.extensions.filters.network.tcp_proxy.v3.TcpProxy"
)

func (s StreamChain) name() string { return s.Table + "|" + s.Host }

// termination returns the TLS settings in the form that HTTPS chains use.
func (s StreamChain) termination() Chain {
	return Chain{Name: s.Table, Secrets: s.Secrets, MinTLS13: s.MinTLS13, MaxTLS12: s.MaxTLS12, Curves: s.Curves, Ciphers: s.Ciphers, Clients: s.Clients}
}

func (s StreamChain) check() error {
	if !s.TLS && (s.Host != anyHost || len(s.Secrets) > 0) {
		return invalid("TLS", "is required for a server name or a certificate")
	}
	if err := check.Host(s.Host); err != nil {
		return within(fmt.Sprintf("server name %q", s.Host), err)
	}
	if s.Proxy != "" {
		if err := check.Name(s.Proxy); err != nil {
			return within("proxy", err)
		}
	}
	return s.termination().check()
}

// matches is like [Chain.matches].
func (s StreamChain) matches() string {
	switch {
	case !s.TLS:
		return plainConnections
	case s.Host == anyHost:
		return everyServerName
	}
	return s.Host
}

// addStreams adds the stream chains to a listener that has its listener filters.
func (l Listener) addStreams(m *listenerv3.Listener) error {
	var p wire.Packer
	for _, s := range l.Streams {
		for _, peers := range l.ProxyProtocol.peerGroups() {
			m.FilterChains = append(m.FilterChains, s.encode(&p, peers))
		}
		if !s.TLS && l.ProxyProtocol.Mode == ProxyAccept {
			m.ListenerFiltersTimeout, m.ContinueOnListenerFiltersTimeout = durationpb.New(optionalHeaderWait), true
		}
	}
	return p.Err()
}

func (s StreamChain) encode(p *wire.Packer, peers peerGroup) *listenerv3.FilterChain {
	m := &listenerv3.FilterChain{Name: s.name() + peers.streamSuffix(), FilterChainMatch: peers.ranges()}
	if s.Proxy == "" {
		return m // Envoy closes the connections of a chain without filters
	}
	client := "%DOWNSTREAM_REMOTE_ADDRESS_WITHOUT_PORT%"
	if peers.direct {
		client = "%DOWNSTREAM_DIRECT_REMOTE_ADDRESS_WITHOUT_PORT%"
	}
	m.Filters = []*listenerv3.Filter{
		p.Filter("envoy.filters.network.set_filter_state", &statev3.Config{
			OnNewConnection: []*valuev3.FilterStateValue{wire.FilterState(hcm.StreamClientKey, "envoy.string", client)},
		}),
		discovered(s.Proxy, TCPProxyType, proxyWait),
	}
	if len(s.Secrets) > 0 {
		socket, err := s.termination().transportSocket()
		p.Check(err)
		m.TransportSocket, m.TransportSocketConnectTimeout = socket, durationpb.New(handshakeTimeout)
	}
	return m
}
