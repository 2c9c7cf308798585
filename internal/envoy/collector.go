package envoy

import (
	"fmt"
	"net/netip"
	"time"

	clusterv3 "github.com/envoyproxy/go-control-plane/envoy/config/cluster/v3"
	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	endpointv3 "github.com/envoyproxy/go-control-plane/envoy/config/endpoint/v3"
	upstreamv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/upstreams/http/v3"
	"google.golang.org/protobuf/types/known/anypb"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"aether.io/aether/internal/envoy/check"
	"aether.io/aether/internal/envoy/wire"
	"aether.io/aether/internal/model/resource"
)

// CollectorName is the name of the collector's cluster and of the Trust that holds its CA
// certificates.
const CollectorName = wire.CollectorCluster

const (
	collectorConnectTimeout = 2 * time.Second
	// An export that times out is dropped, which frees its request slot. Pings detect a collector that
	// disappeared without closing the connection.
	collectorRequestTimeout = 10 * time.Second
	collectorPingInterval   = 10 * time.Second
	collectorPingTimeout    = 5 * time.Second
	// maxCollectorRequests limits the memory used when a collector accepts connections but never
	// responds. Each request takes roughly 10 kB. Excess requests are dropped and counted.
	maxCollectorRequests = 64
)

// Validate returns an *InvalidError if Envoy would reject the collector's cluster.
func (c Collector) Validate() error { return within("collector", c.check()) }

func (c Collector) check() error {
	if _, err := netip.ParseAddr(c.Host); err != nil {
		if err := check.Host(c.Host); err != nil || c.Host == anyHost {
			return invalid("host", "%q is not a valid hostname or IP address", c.Host)
		}
	}
	if err := check.Port(c.Port); err != nil {
		return within(fmt.Sprintf("port %d", c.Port), err)
	}
	if c.TLS != nil {
		return within("TLS", c.TLS.check())
	}
	return nil
}

func collectorProtocol() *upstreamv3.HttpProtocolOptions {
	return &upstreamv3.HttpProtocolOptions{
		CommonHttpProtocolOptions: &corev3.HttpProtocolOptions{MaxStreamDuration: durationpb.New(collectorRequestTimeout)},
		UpstreamProtocolOptions: &upstreamv3.HttpProtocolOptions_ExplicitHttpConfig_{ExplicitHttpConfig: &upstreamv3.HttpProtocolOptions_ExplicitHttpConfig{
			ProtocolConfig: &upstreamv3.HttpProtocolOptions_ExplicitHttpConfig_Http2ProtocolOptions{Http2ProtocolOptions: &corev3.Http2ProtocolOptions{
				ConnectionKeepalive: &corev3.KeepaliveSettings{Interval: durationpb.New(collectorPingInterval), Timeout: durationpb.New(collectorPingTimeout)},
			}},
		}},
	}
}

// Resource encodes the collector's cluster as CollectorName. Envoy does not wait for its DNS name to
// resolve, and drops exports while the name has no address.
func (c Collector) Resource() (*resource.Resource, error) {
	m, err := c.Cluster(CollectorName)
	if err != nil {
		return nil, err
	}
	return encode(CollectorName, m, nil)
}

// Cluster returns an Envoy cluster for the collector with the given name.
func (c Collector) Cluster(name string) (*clusterv3.Cluster, error) {
	if err := c.Validate(); err != nil {
		return nil, err
	}
	protocol, err := wire.Pack(collectorProtocol())
	if err != nil {
		return nil, err
	}
	m := &clusterv3.Cluster{
		Name:                 name,
		ClusterDiscoveryType: &clusterv3.Cluster_Type{Type: clusterv3.Cluster_STRICT_DNS},
		ConnectTimeout:       durationpb.New(collectorConnectTimeout),
		WaitForWarmOnInit:    wrapperspb.Bool(false),
		// Prefer IPv4 for dual-stack names, because pods may not have IPv6 connectivity.
		DnsLookupFamily: clusterv3.Cluster_V4_PREFERRED,
		LoadAssignment: &endpointv3.ClusterLoadAssignment{
			ClusterName: name,
			Endpoints: []*endpointv3.LocalityLbEndpoints{{LbEndpoints: []*endpointv3.LbEndpoint{{
				HostIdentifier: &endpointv3.LbEndpoint_Endpoint{Endpoint: &endpointv3.Endpoint{Address: wire.SocketAddress(c.Host, c.Port)}},
			}}}},
		},
		// Only per-endpoint stats distinguish gRPC errors, which have HTTP status 200, from successes.
		TrackClusterStats: &clusterv3.TrackClusterStats{PerEndpointStats: true},
		CircuitBreakers: &clusterv3.CircuitBreakers{Thresholds: []*clusterv3.CircuitBreakers_Thresholds{{
			MaxPendingRequests: wrapperspb.UInt32(maxCollectorRequests),
			MaxRequests:        wrapperspb.UInt32(maxCollectorRequests),
			MaxRetries:         wrapperspb.UInt32(0),
		}}},
		UpstreamConnectionOptions: &clusterv3.UpstreamConnectionOptions{TcpKeepalive: &corev3.TcpKeepalive{
			KeepaliveProbes: wrapperspb.UInt32(3), KeepaliveTime: wrapperspb.UInt32(60), KeepaliveInterval: wrapperspb.UInt32(10),
		}},
		TypedExtensionProtocolOptions: map[string]*anypb.Any{wire.HTTPProtocolOptions: protocol},
	}
	if c.TLS != nil {
		if m.TransportSocket, err = c.TLS.transportSocket(HTTP2); err != nil {
			return nil, within("collector: TLS", err)
		}
	}
	return m, nil
}
