package envoy

import (
	"fmt"
	"strings"
	"time"

	clusterv3 "github.com/envoyproxy/go-control-plane/envoy/config/cluster/v3"
	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	upstreamv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/upstreams/http/v3"
	"google.golang.org/protobuf/types/known/anypb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"aether.io/aether/internal/envoy/check"
	"aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/envoy/wire"
	"aether.io/aether/internal/model/clustername"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
)

// Cluster is one port of one Service.
type Cluster struct {
	Name     string // <ns>/<service>/<port>, plus a suffix for each setting that differs
	Pool     Pool
	Protocol Protocol
	TLS      *UpstreamTLS // nil means plaintext
	Peers    MeshPeers    // from the cluster's Endpoints; cannot be combined with TLS
	Tuning   Tuning
	Caller   string   // the SPIFFE ID of the proxy; required for Peers with protocol TCP
	External External // unless zero, it replaces the Endpoints
	// RouteRetry omits the default retry policy, which would override that of a route.
	RouteRetry bool
	// Unverified selects TLS that accepts any certificate, unless TLS is set.
	Unverified  bool
	Certificate string // SDS name of the client certificate for Unverified; optional
	Origin      []object.Key
}

// Protocol is the protocol used to connect to a backend.
type Protocol uint8

// Supported backend protocols.
const (
	HTTP1 Protocol = iota
	HTTP2
	TCP // an opaque stream
)

const (
	// Circuit breaker limits. All routes on a proxy share a Service's cluster, so Envoy's default of
	// 1024 would fail requests to a busy but healthy Service. These limits only protect the proxy from
	// resource exhaustion.
	maxUpstreamConnections = 65536
	maxUpstreamRequests    = 65536

	bufferLimit = 32 << 10 // bytes a connection buffers before it stops reading

	// endpointWait limits how long a cluster waits for its endpoints. While it waits, it delays both
	// Envoy's startup and the acceptance of the xDS response that contained it.
	endpointWait = 5 * time.Second
)

// Validate returns an *InvalidError if Envoy would reject the cluster.
func (c Cluster) Validate() error { return withOrigin(c.Origin, within("cluster "+c.Name, c.check())) }

func (c Cluster) check() error {
	if err := checkClusterName(c.Name); err != nil {
		return within("name", err)
	}
	if err := c.Pool.check(); err != nil {
		return err
	}
	if err := c.Tuning.check(); err != nil {
		return err
	}
	if c.Protocol > TCP {
		return invalid("protocol", "%d is unknown", c.Protocol)
	}
	if !c.External.IsZero() {
		if c.Protocol == TCP {
			return invalid("external name", "requires HTTP, because TCP has no address guard")
		}
		if err := c.External.Validate(); err != nil {
			return err
		}
	}
	if (c.TLS != nil || c.Unverified) && c.Peers.exist() {
		return invalid("TLS", "cannot be combined with endpoints in the mesh")
	}
	if c.Protocol == TCP && c.Peers.exist() && c.Caller == "" {
		return invalid("caller", "is required for TCP endpoints in the mesh")
	}
	if c.Protocol == TCP && c.Peers.exist() && c.Tuning.ProxyVersion != 0 {
		return invalid("PROXY protocol", "needs a relay for endpoints in the mesh")
	}
	if c.TLS != nil {
		return within("TLS", c.TLS.check())
	}
	return nil
}

func checkClusterName(name string) error {
	if name == wire.XDSCluster || name == wire.CollectorCluster || name == wire.MetricsCluster {
		return fmt.Errorf("%q is reserved", name)
	}
	return check.Name(name)
}

// Resource encodes the cluster. The cluster is named c.Name. So is its EDS resource, unless it has Peers.
func (c Cluster) Resource() (*resource.Resource, error) {
	if err := c.Validate(); err != nil {
		return nil, err
	}
	m := &clusterv3.Cluster{
		Name:                 c.Name,
		ClusterDiscoveryType: &clusterv3.Cluster_Type{Type: clusterv3.Cluster_EDS},
		EdsClusterConfig: &clusterv3.Cluster_EdsClusterConfig{
			EdsConfig:   wire.ADS(endpointWait),
			ServiceName: c.Peers.EndpointsName(c.Name),
		},
		ConnectTimeout:                c.Pool.connectTimeout(c.TLS != nil || c.Unverified || c.Peers.exist()),
		PerConnectionBufferLimitBytes: wrapperspb.UInt32(bufferLimit),
		LbPolicy:                      clusterv3.Cluster_LEAST_REQUEST,
		CircuitBreakers: &clusterv3.CircuitBreakers{Thresholds: []*clusterv3.CircuitBreakers_Thresholds{{
			MaxConnections:     wrapperspb.UInt32(maxUpstreamConnections),
			MaxPendingRequests: wrapperspb.UInt32(maxUpstreamRequests),
			MaxRequests:        wrapperspb.UInt32(maxUpstreamRequests),
			MaxRetries:         wrapperspb.UInt32(maxUpstreamRequests),
		}}},
		UpstreamBindConfig:        c.Pool.socketOptions(c.Protocol),
		UpstreamConnectionOptions: &clusterv3.UpstreamConnectionOptions{TcpKeepalive: c.Pool.probes()},
	}
	err := c.configureProtocol(m)
	if err != nil {
		return nil, err
	}
	if !c.External.IsZero() {
		c.Tuning.HealthCheck = HealthCheck{} // it would bypass the address guard
		if err := c.External.configureDiscovery(m); err != nil {
			return nil, withOrigin(c.Origin, within("cluster "+c.Name+": external name", err))
		}
	}
	if !c.Pool.NoEjection {
		m.OutlierDetection, m.CommonLbConfig = OutlierDetection(), EjectionBalancing()
	}
	c.Tuning.configure(m, c.Protocol)
	if label := statName(c.Name); label != c.Name {
		m.AltStatName = label
	}
	if c.TLS != nil {
		m.TransportSocket, err = c.TLS.transportSocket(c.Protocol)
	} else if c.Unverified {
		m.TransportSocket, err = c.unverifiedSocket()
	}
	if err != nil {
		return nil, withOrigin(c.Origin, within("cluster "+c.Name+": TLS", err))
	}
	if c.Peers.exist() {
		if err := c.Peers.configureTransport(m, c.Protocol, c.Caller); err != nil {
			return nil, withOrigin(c.Origin, within("cluster "+c.Name+": mesh", err))
		}
	}
	var p wire.Packer
	if c.Protocol == TCP && c.Tuning.ProxyVersion != 0 {
		m.TransportSocket = withProxyHeader(&p, c.Tuning.ProxyVersion, m.GetTransportSocket())
	}
	if err := p.Err(); err != nil {
		return nil, withOrigin(c.Origin, within("cluster "+c.Name+": PROXY protocol", err))
	}
	return encode(c.Name, m, c.Origin)
}

// statName returns a cluster's name in metrics. A Gateway's name may contain dots, but Envoy ends the label at the first one.
func statName(cluster string) string {
	return strings.ReplaceAll(clustername.WithoutOptions(cluster), ".", "_")
}

// configureProtocol adds the settings that differ between HTTP and opaque streams.
func (c Cluster) configureProtocol(m *clusterv3.Cluster) error {
	if c.Protocol == TCP {
		// A TCP proxy cannot avoid the endpoint that has just failed, and least request would favor it.
		m.LbPolicy = clusterv3.Cluster_ROUND_ROBIN
		return nil
	}
	options, err := c.protocolOptions()
	m.TypedExtensionProtocolOptions = map[string]*anypb.Any{wire.HTTPProtocolOptions: options}
	return err
}

// protocolOptions returns the cluster's HTTP settings.
func (c Cluster) protocolOptions() (*anypb.Any, error) {
	retry, err := route.DefaultRetryPolicy()
	if err != nil {
		return nil, err
	}
	retry.RetriableRequestHeaders = route.UnlessNoRetries()
	explicit := &upstreamv3.HttpProtocolOptions_ExplicitHttpConfig{}
	switch c.Protocol {
	case TCP: // has no HTTP settings
	case HTTP1:
		explicit.ProtocolConfig = &upstreamv3.HttpProtocolOptions_ExplicitHttpConfig_HttpProtocolOptions{
			HttpProtocolOptions: &corev3.Http1ProtocolOptions{EnableTrailers: true},
		}
	case HTTP2:
		explicit.ProtocolConfig = &upstreamv3.HttpProtocolOptions_ExplicitHttpConfig_Http2ProtocolOptions{
			Http2ProtocolOptions: c.Pool.http2Options(),
		}
	}
	options := &upstreamv3.HttpProtocolOptions{
		UpstreamProtocolOptions:   &upstreamv3.HttpProtocolOptions_ExplicitHttpConfig_{ExplicitHttpConfig: explicit},
		CommonHttpProtocolOptions: c.Pool.httpOptions(),
		RetryPolicy:               retry,
		HashPolicy:                c.Tuning.Balancer.HashPolicy(),
	}
	if c.Peers.exist() {
		if err := c.Peers.configureHTTP(options); err != nil {
			return nil, err
		}
	}
	if !c.External.IsZero() && !c.External.OnDemand {
		if options.HttpFilters, err = addressGuard(); err != nil {
			return nil, err
		}
	}
	if c.RouteRetry {
		options.RetryPolicy = nil
	}
	return wire.Pack(options)
}
