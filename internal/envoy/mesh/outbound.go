package mesh

import (
	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	listenerv3 "github.com/envoyproxy/go-control-plane/envoy/config/listener/v3"
	valuev3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/common/set_filter_state/v3"
	typev3 "github.com/envoyproxy/go-control-plane/envoy/type/v3"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/envoy/wire"
	"aether.io/aether/internal/model/mesh"
)

// outbound returns a listener for captured connections.
func (p Pod) outbound(b *builder, role string) *listenerv3.Listener {
	port := map[string]uint32{outboundHTTP: mesh.HTTPPort, outboundTCP: mesh.TCPPort, outboundPod: mesh.PodPort, outboundNode: mesh.NodePort}[role]
	l := p.listener(role, port)
	l.TrafficDirection = corev3.TrafficDirection_OUTBOUND
	l.ListenerFilters = []*listenerv3.ListenerFilter{b.originalDestination()}
	const serviceCluster = tcpPrefix + "%DOWNSTREAM_LOCAL_ADDRESS%"
	switch role {
	case outboundTCP:
		l.FilterChains = append(l.FilterChains, p.stream(b, role, serviceCluster))
	case outboundNode:
		l.FilterChains = append(l.FilterChains, p.stream(b, role, tcpPrefix+p.byFamily("0.0.0.0", "::")+":%DOWNSTREAM_LOCAL_PORT%"))
	case outboundPod:
		l.FilterChains = append(l.FilterChains, p.stream(b, role, podPrefix+"%DOWNSTREAM_LOCAL_ADDRESS_WITHOUT_PORT%",
			wire.FilterState(serverNameKey, "", "%DOWNSTREAM_LOCAL_PORT%")))
	case outboundHTTP:
		// An HTTP client speaks first, so the inspector can wait for it without a limit.
		l.ListenerFilters, l.ListenerFiltersTimeout = append(l.ListenerFilters, b.tlsInspector()), durationpb.New(0)
		l.PerConnectionBufferLimitBytes = wrapperspb.UInt32(hcm.MeshRetryBuffer)
		tls := p.stream(b, outboundTCP, serviceCluster)
		tls.FilterChainMatch = &listenerv3.FilterChainMatch{TransportProtocol: tlsProtocol}
		l.FilterChains = append(l.FilterChains, tls,
			p.asPod(b, httpManager(b, p.side(false)), wire.FilterState(mesh.SourceNamespaceKey, "envoy.string", p.Namespace)))
	}
	return l
}

// asPod returns a chain whose upstream connections start in the pod's network namespace and present its SVID.
func (p Pod) asPod(b *builder, proxy *listenerv3.Filter, state ...*valuev3.FilterStateValue) *listenerv3.FilterChain {
	state = append(state, hcm.PoolKey(hcm.SecretKey, clientSecret(p.Identity)))
	return &listenerv3.FilterChain{Filters: []*listenerv3.Filter{p.setState(b, state...), proxy}}
}

// stream returns a chain that passes the bytes of a connection to the cluster that a format string names.
func (p Pod) stream(b *builder, role, cluster string, state ...*valuev3.FilterStateValue) *listenerv3.FilterChain {
	m := tcpProxy(b, p.side(false), role, noCluster)
	m.OnDemand = onDemand()
	if role != outboundPod {
		m.MaxConnectAttempts = wrapperspb.UInt32(maxConnectAttempts)
		m.HashPolicy = []*typev3.HashPolicy{{PolicySpecifier: &typev3.HashPolicy_FilterState_{FilterState: &typev3.HashPolicy_FilterState{Key: hcm.NetnsKey}}}}
	}
	return p.asPod(b, b.Filter(tcpProxyFilter, m), append(state, p.offerHints(), wire.FilterState(clusterKey, "", cluster))...)
}
