package envoy

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	listenerv3 "github.com/envoyproxy/go-control-plane/envoy/config/listener/v3"
	inspectorv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/listener/tls_inspector/v3"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"aether.io/aether/internal/envoy/check"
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

// variants returns the [Chain.variants] of all chains.
func (l Listener) variants() []chainVariant {
	var list []chainVariant
	for _, c := range l.Chains {
		list = append(list, c.variants()...)
	}
	return list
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
	for _, c := range l.Chains {
		names = append(names, c.Name)
	}
	for _, c := range l.variants() {
		if err := c.check(); err != nil {
			return within("chain "+c.Name, err)
		}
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
	var packer wire.Packer
	m.FilterChainMatcher = l.chainMatcher(&packer, byTransport)
	err := cmp.Or(packer.Err(), l.addChains(m), l.addListenerFilters(m, tls), l.addStreams(m))
	if err != nil {
		return nil, withOrigin(l.Origin, within("listener "+l.Name, err))
	}
	return encode(l.Name, m, l.Origin)
}

// addChains adds the filter chains that serve HTTP.
func (l Listener) addChains(m *listenerv3.Listener) error {
	groups := l.peerGroups()
	for _, c := range distinct(l.variants()) {
		for _, peers := range groups {
			chain, err := c.encode(peers)
			if err != nil {
				return within("chain "+c.Name, err)
			}
			m.FilterChains = append(m.FilterChains, chain)
		}
	}
	return l.addAnchor(m)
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
