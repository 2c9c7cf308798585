package mesh

import (
	clusterv3 "github.com/envoyproxy/go-control-plane/envoy/config/cluster/v3"
	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	endpointv3 "github.com/envoyproxy/go-control-plane/envoy/config/endpoint/v3"
	listenerv3 "github.com/envoyproxy/go-control-plane/envoy/config/listener/v3"
	valuev3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/common/set_filter_state/v3"
	statev3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/network/set_filter_state/v3"
	tcpv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/network/tcp_proxy/v3"
	inputv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/matching/common_inputs/network/v3"
	internalv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/transport_sockets/internal_upstream/v3"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/envoy/wire"
	"aether.io/aether/internal/model/mesh"
)

// A TCP stream to one of a pod's parsedPorts carries HTTP or the application's own TLS. Envoy can inspect only the
// first bytes that a listener receives, so the inbound listener decrypts such a stream and passes it to the
// pod's relay, a listener inside Envoy (ADR 0047). The caller's address and identity travel in filter state.

// The filter state from which the relay restores the addresses of a connection.
const (
	localAddressKey  = "envoy.filters.listener.original_dst.local_ip"
	remoteAddressKey = "envoy.filters.listener.original_dst.remote_ip"
)

// relayBuffer limits both ends of the connection to the relay, in bytes.
const relayBuffer = 64 << 10

func (p Pod) relayCluster() string { return relay + "/" + p.Sandbox }

// relayFilters returns the filters that pass an inbound stream to the relay, which also logs it.
func (p Pod) relayFilters(b *builder) []*listenerv3.Filter {
	shared := func(state ...*valuev3.FilterStateValue) []*valuev3.FilterStateValue {
		for _, v := range state {
			v.SharedWithUpstream = valuev3.FilterStateValue_ONCE
		}
		return state
	}
	proxy := &tcpv3.TcpProxy{StatPrefix: relay, ClusterSpecifier: &tcpv3.TcpProxy_Cluster{Cluster: p.relayCluster()}, IdleTimeout: durationpb.New(0)}
	awaitHandshake(proxy)
	return []*listenerv3.Filter{
		b.Filter(setStateFilter, &statev3.Config{
			OnNewConnection:          shared(wire.FilterState(localAddressKey, "", p.application()), wire.FilterState(remoteAddressKey, "", "%DOWNSTREAM_REMOTE_ADDRESS%")),
			OnDownstreamTlsHandshake: shared(hcm.CallerState()...),
		}),
		b.Filter(tcpProxyFilter, proxy),
	}
}

// toRelay returns the cluster whose only endpoint is the relay.
func (p Pod) toRelay(b *builder) *clusterv3.Cluster {
	address := &corev3.Address{Address: &corev3.Address_EnvoyInternalAddress{EnvoyInternalAddress: &corev3.EnvoyInternalAddress{
		AddressNameSpecifier: &corev3.EnvoyInternalAddress_ServerListenerName{ServerListenerName: p.listenerName(relay)},
	}}}
	return &clusterv3.Cluster{
		Name: p.relayCluster(), AltStatName: relay, CircuitBreakers: noBreakers(), PerConnectionBufferLimitBytes: wrapperspb.UInt32(relayBuffer),
		LoadAssignment: assignment(p.relayCluster(), &endpointv3.LbEndpoint{
			HostIdentifier: &endpointv3.LbEndpoint_Endpoint{Endpoint: &endpointv3.Endpoint{Address: address}},
		}),
		TransportSocket: b.TransportSocket("envoy.transport_sockets.internal_upstream", &internalv3.InternalUpstreamTransport{TransportSocket: b.rawSocket()}),
	}
}

// relay returns the listener that passes TLS to the application, and parses everything else as HTTP.
func (p Pod) relay(b *builder) *listenerv3.Listener {
	side := p.side(true)
	side.Relayed = true
	deliver := p.setState(b, wire.FilterState(destinationKey, "", "%DOWNSTREAM_LOCAL_ADDRESS%"))
	chain := func(name string, _ mesh.Grant, filters ...*listenerv3.Filter) *listenerv3.FilterChain {
		return &listenerv3.FilterChain{Name: name, Filters: append([]*listenerv3.Filter{deliver}, filters...)}
	}
	isTLS := wire.Matches(b.MatcherExtension("transport", &inputv3.TransportProtocolInput{}), exact(tlsProtocol))
	return &listenerv3.Listener{
		Name: p.listenerName(relay), StatPrefix: relay, TrafficDirection: corev3.TrafficDirection_INBOUND,
		ListenerSpecifier:             &listenerv3.Listener_InternalListener{InternalListener: &listenerv3.Listener_InternalListenerConfig{}},
		PerConnectionBufferLimitBytes: wrapperspb.UInt32(relayBuffer),
		ListenerFilters:               []*listenerv3.ListenerFilter{b.originalDestination(), b.originalSource(), b.tlsInspector()},
		ListenerFiltersTimeout:        durationpb.New(0),
		FilterChains:                  append(p.tcpChains(b, side, chain), chain(httpChain, mesh.Grant{}, httpManager(b, side))),
		FilterChainMatcher:            p.selectStream(b, []*rule{b.rule(wire.Not(isTLS), httpChain)}, relayedCall(b)),
	}
}

// relayedCall returns the inputs for a call that has passed the relay.
func relayedCall(b *builder) callInputs {
	return byIdentity(b.MatcherExtension("caller", &inputv3.FilterStateInput{Key: hcm.CallerKey}), b.MatcherExtension("port", &inputv3.DestinationPortInput{}))
}
