package envoy

import (
	"slices"
	"time"

	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	listenerv3 "github.com/envoyproxy/go-control-plane/envoy/config/listener/v3"
	limitv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/network/connection_limit/v3"
	quicv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/transport_sockets/quic/v3"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"aether.io/aether/internal/envoy/wire"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
)

// QUICListener serves the HTTPS chains of a [Listener] over HTTP/3, on a UDP port.
type QUICListener struct {
	Name    string // <ns>/<gateway>/<port>/quic
	Address string // IP to bind
	Port    uint32 // port to bind, including any port offset
	Chains  []Chain
	// MaxConnections limits each filter chain, because Envoy's limits for listeners apply only to TCP. 0 means
	// no limit.
	MaxConnections uint32
	Origin         []object.Key
}

// quicIdleTimeout closes the connections of clients that have disappeared, which UDP does not report. The
// proxy's pings keep quiet connections open until the HTTP idle timeouts expire.
const quicIdleTimeout = time.Minute

// Resource validates and encodes the listener.
func (q QUICListener) Resource() (*resource.Resource, error) {
	l := Listener{Name: q.Name, Address: q.Address, Port: q.Port, Chains: q.Chains, Origin: q.Origin}
	if err := l.Validate(); err != nil {
		return nil, err
	}
	if slices.ContainsFunc(q.Chains, func(c Chain) bool { return len(c.Secrets) == 0 }) {
		return nil, withOrigin(q.Origin, invalid("listener "+q.Name, "every chain needs a certificate"))
	}
	m := &listenerv3.Listener{
		Name:                          q.Name,
		Address:                       wire.SocketAddress(q.Address, q.Port),
		PerConnectionBufferLimitBytes: wrapperspb.UInt32(bufferLimit),
		EnableReusePort:               wrapperspb.Bool(true), // Envoy needs a socket for each worker
		UdpListenerConfig: &listenerv3.UdpListenerConfig{
			DownstreamSocketConfig: splittingSocket(),
			QuicOptions: &listenerv3.QuicProtocolOptions{
				QuicProtocolOptions:    q.Chains[0].HTTP.QUICOptions(), // the chains of a Gateway have the same settings
				IdleTimeout:            durationpb.New(quicIdleTimeout),
				CryptoHandshakeTimeout: durationpb.New(handshakeTimeout),
			},
		},
	}
	m.GetAddress().GetSocketAddress().Protocol = corev3.SocketAddress_UDP
	var packer wire.Packer
	m.FilterChainMatcher = l.chainMatcher(&packer, byServerName)
	for _, c := range q.Chains {
		m.FilterChains = append(m.FilterChains, q.chains(&packer, c, l.peerGroups())...)
	}
	if err := packer.Err(); err != nil {
		return nil, withOrigin(q.Origin, within("listener "+q.Name, err))
	}
	return encode(q.Name, m, q.Origin)
}

// chains encodes the variants of a chain. Envoy does not support ECDS for QUIC, so each has an inline connection manager,
// and none follows the table's [Layout].
func (q QUICListener) chains(p *wire.Packer, c Chain, groups []peerGroup) (list []*listenerv3.FilterChain) {
	managers := map[managerKey]*listenerv3.Filter{}
	for _, v := range distinct(c.variants()) {
		for _, peers := range groups {
			key := v.managerKey(peers)
			if managers[key] == nil {
				config := v.connectionManager(peers)
				config.QUIC, config.FollowsLayout = true, false
				manager, err := config.Filter()
				p.Check(err)
				managers[key] = manager
			}
			list = append(list, q.chain(p, v, peers, managers[key]))
		}
	}
	return list
}

func (q QUICListener) chain(p *wire.Packer, c chainVariant, peers peerGroup, http *listenerv3.Filter) *listenerv3.FilterChain {
	m := &listenerv3.FilterChain{
		Name:             c.name + peers.suffix(),
		FilterChainMatch: peers.ranges(),
		TransportSocket: p.TransportSocket("envoy.transport_sockets.quic", &quicv3.QuicDownstreamTransport{
			DownstreamTlsContext: c.tlsContext("h3"),
			EnableEarlyData:      wrapperspb.Bool(false), // an attacker can replay early data
		}),
	}
	if q.MaxConnections > 0 {
		limit := &limitv3.ConnectionLimit{StatPrefix: "quic", MaxConnections: wrapperspb.UInt64(uint64(q.MaxConnections))}
		m.Filters = append(m.Filters, p.Filter("envoy.filters.network.connection_limit", limit))
	}
	m.Filters = append(m.Filters, http)
	return m
}
