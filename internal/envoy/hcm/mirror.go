package hcm

import (
	clusterv3 "github.com/envoyproxy/go-control-plane/envoy/config/cluster/v3"
	mutationv3 "github.com/envoyproxy/go-control-plane/envoy/config/common/mutation_rules/v3"
	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	endpointv3 "github.com/envoyproxy/go-control-plane/envoy/config/endpoint/v3"
	listenerv3 "github.com/envoyproxy/go-control-plane/envoy/config/listener/v3"
	routev3 "github.com/envoyproxy/go-control-plane/envoy/config/route/v3"
	valuev3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/common/set_filter_state/v3"
	routerv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/router/v3"
	statev3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/set_filter_state/v3"
	hcmv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/network/http_connection_manager/v3"
	upstreamv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/upstreams/http/v3"
	"google.golang.org/protobuf/types/known/anypb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"aether.io/aether/internal/envoy/wire"
)

// A mirrored request has none of the original's filter state, so Envoy would not know the calling pod.
// In the mesh, mirrors therefore go to a listener inside Envoy, which restores the state from headers.
const (
	relayName = "aether-mirror" // the listener, and the cluster for HTTP/1.1
	relayGRPC = "aether-mirror-grpc"

	relayCluster = "x-aether-mirror-cluster"
	relayNetns   = "x-aether-mirror-netns"
	relaySecret  = "x-aether-mirror-secret" //nolint:gosec // the name of a header
)

// RelayMirror makes a mirror policy of a Service's route use the relay.
func RelayMirror(m *routev3.RouteAction_RequestMirrorPolicy, grpc bool) {
	m.RequestHeadersMutations = []*mutationv3.HeaderMutation{
		set(relayCluster, m.GetCluster(), overwrite),
		set(relayNetns, "%FILTER_STATE("+NetnsKey+":PLAIN)%", overwrite),
		set(relaySecret, "%FILTER_STATE("+SecretKey+":PLAIN)%", overwrite),
	}
	if m.Cluster = relayName; grpc {
		m.Cluster = relayGRPC
	}
}

// MirrorRelay returns the relay's internal listener and the clusters that reach it.
func MirrorRelay(p *wire.Packer) (*listenerv3.Listener, []*clusterv3.Cluster) {
	route := DefaultRoute("")
	route.GetRoute().ClusterSpecifier = &routev3.RouteAction_ClusterHeader{ClusterHeader: relayCluster}
	routes := MeshRoutes(relayName, route)
	routes.RequestHeadersToRemove = []string{relayCluster, relayNetns, relaySecret}
	manager := meshManager(p, relayName)
	manager.RouteSpecifier = &hcmv3.HttpConnectionManager_RouteConfig{RouteConfig: routes}
	manager.HttpFilters = []*hcmv3.HttpFilter{
		httpFilter(p, "envoy.filters.http.set_filter_state", &statev3.Config{OnRequestHeaders: []*valuev3.FilterStateValue{
			PoolKey(SecretKey, "%REQ("+relaySecret+")%"), PoolKey(NetnsKey, "%REQ("+relayNetns+")%"),
		}}),
		httpFilter(p, "envoy.filters.http.router", &routerv3.Router{SuppressEnvoyHeaders: true}),
	}
	listener := &listenerv3.Listener{
		Name:              relayName,
		ListenerSpecifier: &listenerv3.Listener_InternalListener{InternalListener: &listenerv3.Listener_InternalListenerConfig{}},
		FilterChains:      []*listenerv3.FilterChain{{Filters: []*listenerv3.Filter{p.Filter(managerFilter, manager)}}},
	}
	return listener, []*clusterv3.Cluster{
		toRelay(p, relayName, &upstreamv3.HttpProtocolOptions_ExplicitHttpConfig{
			ProtocolConfig: &upstreamv3.HttpProtocolOptions_ExplicitHttpConfig_HttpProtocolOptions{HttpProtocolOptions: MeshHTTP1(p)},
		}),
		toRelay(p, relayGRPC, &upstreamv3.HttpProtocolOptions_ExplicitHttpConfig{
			ProtocolConfig: &upstreamv3.HttpProtocolOptions_ExplicitHttpConfig_Http2ProtocolOptions{Http2ProtocolOptions: MeshHTTP2(LocalWindow)},
		}),
	}
}

// toRelay keeps Envoy's default circuit breakers, so a slow mirror drops copies instead of using memory.
func toRelay(p *wire.Packer, name string, protocol *upstreamv3.HttpProtocolOptions_ExplicitHttpConfig) *clusterv3.Cluster {
	address := &corev3.Address{Address: &corev3.Address_EnvoyInternalAddress{EnvoyInternalAddress: &corev3.EnvoyInternalAddress{
		AddressNameSpecifier: &corev3.EnvoyInternalAddress_ServerListenerName{ServerListenerName: relayName},
	}}}
	return &clusterv3.Cluster{
		Name: name,
		LoadAssignment: &endpointv3.ClusterLoadAssignment{ClusterName: name, Endpoints: []*endpointv3.LocalityLbEndpoints{{
			LbEndpoints: []*endpointv3.LbEndpoint{{HostIdentifier: &endpointv3.LbEndpoint_Endpoint{Endpoint: &endpointv3.Endpoint{Address: address}}}},
		}}},
		TypedExtensionProtocolOptions: map[string]*anypb.Any{wire.HTTPProtocolOptions: p.Pack(&upstreamv3.HttpProtocolOptions{
			UpstreamProtocolOptions:   &upstreamv3.HttpProtocolOptions_ExplicitHttpConfig_{ExplicitHttpConfig: protocol},
			CommonHttpProtocolOptions: &corev3.HttpProtocolOptions{MaxHeadersCount: wrapperspb.UInt32(MeshHeaderCount)},
		})},
	}
}
