package mesh

import (
	"time"

	clusterv3 "github.com/envoyproxy/go-control-plane/envoy/config/cluster/v3"
	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	overridev3 "github.com/envoyproxy/go-control-plane/envoy/extensions/local_address_selectors/filter_state_override/v3"
	rawv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/transport_sockets/raw_buffer/v3"
	upstreamv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/upstreams/http/v3"
	"google.golang.org/protobuf/types/known/anypb"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/envoy/wire"
	"aether.io/aether/internal/model/mesh"
)

const (
	// connectTimeout covers one retransmitted SYN and the TLS handshake.
	connectTimeout = 2 * time.Second

	// maxUpstream replaces Envoy's circuit breaker limits of 1024, because all pods share a cluster. The
	// agent's budgets protect the node.
	maxUpstream = 1 << 20

	// applicationIdleTimeout closes idle connections before the application does (ADR 0044).
	applicationIdleTimeout = time.Second
	// peerIdleTimeout can be longer, because a peer's Envoy never closes an idle connection. It bounds
	// how long pooled connections keep the network namespace of a deleted pod.
	peerIdleTimeout = time.Minute
	// maxConnectionAge bounds how long new requests use a connection with a replaced SVID.
	maxConnectionAge = time.Hour
)

// slowKeepalive is for connections within a pod and to outside servers. Those between pods use [wire.QuickKeepalive].
// No socket has a user timeout, because that would also close a connection whose receiver has paused.
func slowKeepalive() wire.Keepalive {
	return wire.Keepalive{IdleSeconds: 30, IntervalSeconds: 10, Probes: 3}
}

func noBreakers() *clusterv3.CircuitBreakers {
	limit := wrapperspb.UInt32(maxUpstream)
	return &clusterv3.CircuitBreakers{Thresholds: []*clusterv3.CircuitBreakers_Thresholds{{
		MaxConnections: limit, MaxPendingRequests: limit, MaxRequests: limit, MaxRetries: limit,
	}}}
}

func (b *builder) rawSocket() *corev3.TransportSocket {
	return b.TransportSocket("envoy.transport_sockets.raw_buffer", &rawv3.RawBuffer{})
}

// newCluster returns a cluster whose connections start in the network namespace of the downstream
// connection's pod, and bypass capture.
func newCluster(b *builder, name string, discovery clusterv3.Cluster_DiscoveryType, receive wire.ReceiveBuffer) *clusterv3.Cluster {
	return &clusterv3.Cluster{
		Name:                          name,
		ClusterDiscoveryType:          &clusterv3.Cluster_Type{Type: discovery},
		ConnectTimeout:                durationpb.New(connectTimeout),
		PerConnectionBufferLimitBytes: wrapperspb.UInt32(bufferLimit),
		CircuitBreakers:               noBreakers(),
		UpstreamConnectionOptions:     &clusterv3.UpstreamConnectionOptions{TcpKeepalive: wire.QuickKeepalive().Encode()},
		UpstreamBindConfig: &corev3.BindConfig{
			SourceAddress:        wire.SocketAddress("0.0.0.0", 0).GetSocketAddress(),
			LocalAddressSelector: b.Extension("envoy.upstream.local_address_selector.filter_state_override", &overridev3.Config{}),
			SocketOptions:        append(wire.BufferLimits(receive), wire.Mark(mesh.SocketMark)),
		},
	}
}

// httpOptions returns HTTP settings that keep the client's HTTP version, with the retry policy of gateways.
func httpOptions(b *builder, window uint32) *upstreamv3.HttpProtocolOptions {
	retry, err := route.DefaultRetryPolicy()
	b.Check(err)
	return &upstreamv3.HttpProtocolOptions{
		UpstreamProtocolOptions: &upstreamv3.HttpProtocolOptions_UseDownstreamProtocolConfig{
			UseDownstreamProtocolConfig: &upstreamv3.HttpProtocolOptions_UseDownstreamHttpConfig{
				HttpProtocolOptions: hcm.MeshHTTP1(&b.Packer), Http2ProtocolOptions: hcm.MeshHTTP2(window),
			},
		},
		CommonHttpProtocolOptions: &corev3.HttpProtocolOptions{
			IdleTimeout:          durationpb.New(applicationIdleTimeout),
			MaxResponseHeadersKb: hcm.MeshHeaders.KiB(),
			MaxHeadersCount:      wrapperspb.UInt32(hcm.MeshHeaderCount),
		},
		RetryPolicy: retry,
	}
}

func setHTTPOptions(b *builder, c *clusterv3.Cluster, options *upstreamv3.HttpProtocolOptions) {
	c.TypedExtensionProtocolOptions = map[string]*anypb.Any{wire.HTTPProtocolOptions: b.Pack(options)}
}
