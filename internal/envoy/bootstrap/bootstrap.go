// Package bootstrap generates Envoy's bootstrap configuration from deploy-time settings: the node
// identity, the socket of the local delta ADS server, and process limits. All other configuration is
// delivered over ADS.
package bootstrap

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"path/filepath"
	"time"

	bootstrapv3 "github.com/envoyproxy/go-control-plane/envoy/config/bootstrap/v3"
	clusterv3 "github.com/envoyproxy/go-control-plane/envoy/config/cluster/v3"
	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	endpointv3 "github.com/envoyproxy/go-control-plane/envoy/config/endpoint/v3"
	listenerv3 "github.com/envoyproxy/go-control-plane/envoy/config/listener/v3"
	upstreamv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/upstreams/http/v3"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/types/known/anypb"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/structpb"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/envoy/check"
	"aether.io/aether/internal/envoy/wire"
)

const (
	// DefaultEvictStats is used for a Config whose EvictStats is 0.
	DefaultEvictStats = 5 * time.Minute

	statsFlush = 5 * time.Second // Envoy's own default

	maxSocketPath = 107   // size of sun_path without the trailing NUL; see unix(7)
	adminMode     = 0o600 // anyone who can open the admin socket can stop Envoy

	// The xDS server is local, so Envoy can reconnect quickly after aether-proxy restarts.
	xdsRetryBase = 50 * time.Millisecond
	xdsRetryMax  = time.Second

	// runtimeWait limits how long Envoy waits for the runtime layer at startup. Serving traffic
	// without access logs is better than not serving it.
	runtimeWait = 5 * time.Second
)

// Config holds the deploy-time settings that Envoy needs before it connects to aether-proxy.
type Config struct {
	NodeID         string // xDS node ID; required
	Cluster        string // xDS node cluster name; required
	XDSSocket      string // absolute path of the proxy's delta ADS socket; required
	AdminSocket    string // absolute path where Envoy creates its admin socket, with mode 0600; required
	MaxConnections uint64 // process-wide limit on downstream connections; 0 derives it from MemoryLimit
	// MemoryLimit is the memory in bytes that Envoy must stay within by shedding load. 0 means no limit.
	MemoryLimit uint64
	// ProbeSocket and ProbeAddress are where Envoy's workers answer liveness probes. Both are optional.
	ProbeSocket  string
	ProbeAddress netip.AddrPort
	// EvictStats is the eviction interval for per-pod metrics. An idle series is removed after one to
	// two intervals. It must be a multiple of 5 s or less than 5 s. 0 means DefaultEvictStats.
	EvictStats time.Duration
	// Collector receives Envoy's metrics. Nil disables metric export. Its CA certificates must come
	// from a file, because Envoy 1.40 crashes with a segmentation fault if a bootstrap cluster gets a
	// secret over ADS.
	Collector *envoy.Collector
	// Mesh configures the Envoy of a node agent instead of a gateway proxy.
	Mesh bool
}

func (c Config) check() error {
	if err := check.Name(c.NodeID); err != nil {
		return fmt.Errorf("bootstrap: node id %q: %w", c.NodeID, err)
	}
	if err := check.Name(c.Cluster); err != nil {
		return fmt.Errorf("bootstrap: cluster %q: %w", c.Cluster, err)
	}
	if err := checkSocket(c.XDSSocket); err != nil {
		return fmt.Errorf("bootstrap: xds socket %q: %w", c.XDSSocket, err)
	}
	if err := checkSocket(c.AdminSocket); err != nil {
		return fmt.Errorf("bootstrap: admin socket %q: %w", c.AdminSocket, err)
	}
	if c.AdminSocket == c.XDSSocket {
		return fmt.Errorf("bootstrap: admin socket %q: must differ from the xds socket", c.AdminSocket)
	}
	if c.ProbeSocket != "" {
		if err := checkSocket(c.ProbeSocket); err != nil {
			return fmt.Errorf("bootstrap: probe socket %q: %w", c.ProbeSocket, err)
		}
	}
	if c.Collector != nil && c.Collector.TLS != nil && c.Collector.TLS.Trust != "" {
		return errors.New("bootstrap: collector: CA certificates must come from a file")
	}
	return nil
}

func checkSocket(path string) error {
	if !filepath.IsAbs(path) {
		return errors.New("must be an absolute path")
	}
	if len(path) > maxSocketPath {
		return fmt.Errorf("a Unix socket path must be at most %d bytes", maxSocketPath)
	}
	return nil
}

// New returns Envoy's bootstrap configuration as deterministic JSON.
func New(c Config) ([]byte, error) {
	if err := c.check(); err != nil {
		return nil, err
	}
	xds, err := localServer(wire.XDSCluster, c.XDSSocket)
	if err != nil {
		return nil, err
	}
	linger, err := c.lingerCluster()
	if err != nil {
		return nil, err
	}
	overload, err := c.overloadManager()
	if err != nil {
		return nil, err
	}
	listeners, err := c.localListeners()
	if err != nil {
		return nil, err
	}
	evict := cmp.Or(c.EvictStats, DefaultEvictStats)
	m := &bootstrapv3.Bootstrap{
		Node:            &corev3.Node{Id: c.NodeID, Cluster: c.Cluster},
		Admin:           &bootstrapv3.Admin{Address: wire.Pipe(c.AdminSocket, adminMode), IgnoreGlobalConnLimit: true},
		StaticResources: &bootstrapv3.Bootstrap_StaticResources{Clusters: []*clusterv3.Cluster{xds, linger}, Listeners: listeners},
		DynamicResources: &bootstrapv3.Bootstrap_DynamicResources{
			AdsConfig: adsStream(),
			CdsConfig: wire.ADS(0),
			LdsConfig: wire.ADS(0),
		},
		LayeredRuntime:         layeredRuntime(),
		OverloadManager:        overload,
		MemoryAllocatorManager: c.allocator(),
		Watchdogs:              watchdogs(),
		StatsConfig:            statsConfig(c.Mesh),
		// Each flush also exports the metrics if a collector is configured.
		StatsFlushInterval: durationpb.New(min(statsFlush, evict)),
		StatsEviction:      &bootstrapv3.Bootstrap_StatsEvictionInterval{StatsEvictionInterval: durationpb.New(evict)},
	}
	if c.Mesh {
		if err := c.configureMesh(m); err != nil {
			return nil, fmt.Errorf("bootstrap: %w", err)
		}
	} else if err := c.configureGateway(m); err != nil {
		return nil, fmt.Errorf("bootstrap: %w", err)
	}
	if c.Collector != nil {
		to, err := c.Collector.Cluster(wire.MetricsCluster)
		if err != nil {
			return nil, fmt.Errorf("bootstrap: %w", err)
		}
		m.StaticResources.Clusters = append(m.StaticResources.Clusters, to)
		if m.StatsSinks, err = statsSinks(c.Cluster); err != nil {
			return nil, err
		}
	}
	if err := m.ValidateAll(); err != nil {
		return nil, fmt.Errorf("check bootstrap: %w", err)
	}
	return stableJSON(m)
}

// localListeners returns the listeners for probes and for Envoy's sockets.
func (c Config) localListeners() ([]*listenerv3.Listener, error) {
	listeners, err := c.probeListeners()
	if err != nil {
		return nil, err
	}
	shed, err := c.shedListener()
	return append(listeners, shed), err
}

// stableJSON encodes m with normalized whitespace. The output of protojson varies between builds.
func stableJSON(m *bootstrapv3.Bootstrap) ([]byte, error) {
	raw, err := protojson.MarshalOptions{UseProtoNames: true}.Marshal(m)
	if err != nil {
		return nil, fmt.Errorf("encode bootstrap: %w", err)
	}
	var out bytes.Buffer
	if err := json.Indent(&out, raw, "", "  "); err != nil {
		return nil, fmt.Errorf("indent bootstrap: %w", err)
	}
	out.WriteByte('\n')
	return out.Bytes(), nil
}

func adsStream() *corev3.ApiConfigSource {
	return &corev3.ApiConfigSource{
		ApiType:                   corev3.ApiConfigSource_DELTA_GRPC,
		TransportApiVersion:       corev3.ApiVersion_V3,
		SetNodeOnFirstMessageOnly: true,
		GrpcServices: []*corev3.GrpcService{{TargetSpecifier: &corev3.GrpcService_EnvoyGrpc_{
			EnvoyGrpc: &corev3.GrpcService_EnvoyGrpc{
				ClusterName: wire.XDSCluster,
				RetryPolicy: &corev3.RetryPolicy{RetryBackOff: &corev3.BackoffStrategy{
					BaseInterval: durationpb.New(xdsRetryBase),
					MaxInterval:  durationpb.New(xdsRetryMax),
				}},
			},
		}}},
	}
}

// localServer returns the cluster of a gRPC server in aether-proxy.
func localServer(name, socket string) (*clusterv3.Cluster, error) {
	protocol, err := wire.Pack(&upstreamv3.HttpProtocolOptions{
		UpstreamProtocolOptions: &upstreamv3.HttpProtocolOptions_ExplicitHttpConfig_{
			ExplicitHttpConfig: &upstreamv3.HttpProtocolOptions_ExplicitHttpConfig{
				ProtocolConfig: &upstreamv3.HttpProtocolOptions_ExplicitHttpConfig_Http2ProtocolOptions{
					// Keepalive pings detect an aether-proxy process that is suspended or hung.
					Http2ProtocolOptions: &corev3.Http2ProtocolOptions{ConnectionKeepalive: &corev3.KeepaliveSettings{
						Interval: durationpb.New(10 * time.Second),
						Timeout:  durationpb.New(5 * time.Second),
					}},
				},
			},
		},
	})
	return &clusterv3.Cluster{
		Name:                          name,
		ClusterDiscoveryType:          &clusterv3.Cluster_Type{Type: clusterv3.Cluster_STATIC},
		ConnectTimeout:                durationpb.New(time.Second),
		TypedExtensionProtocolOptions: map[string]*anypb.Any{wire.HTTPProtocolOptions: protocol},
		LoadAssignment: &endpointv3.ClusterLoadAssignment{
			ClusterName: name,
			Endpoints: []*endpointv3.LocalityLbEndpoints{{LbEndpoints: []*endpointv3.LbEndpoint{{
				HostIdentifier: &endpointv3.LbEndpoint_Endpoint{Endpoint: &endpointv3.Endpoint{Address: wire.Pipe(socket, 0)}},
			}}}},
		},
	}, err
}

func layeredRuntime() *bootstrapv3.LayeredRuntime {
	return &bootstrapv3.LayeredRuntime{Layers: []*bootstrapv3.RuntimeLayer{
		{Name: "static", LayerSpecifier: &bootstrapv3.RuntimeLayer_StaticLayer{StaticLayer: &structpb.Struct{
			Fields: map[string]*structpb.Value{
				"envoy.reloadable_features.strict_chunk_parsing": structpb.NewBoolValue(true),
				"re2.max_program_size.error_level":               structpb.NewNumberValue(check.EnvoyMaxRegexSize),
				// Envoy buffers the whole response of a policy's server. The default is 32 MiB for each request.
				"http.async_response_buffer_limit": structpb.NewNumberValue(wire.MaxCallResponse),
				// Freed memory in the allocator's caches must not prolong an overload.
				"envoy.reloadable_features.fixed_heap_use_allocated": structpb.NewBoolValue(true),
				// A Deny rule of the mesh selects the cluster of a connection after its handshake.
				"envoy.reloadable_features.tcp_proxy_delay_route_selection": structpb.NewBoolValue(true),
				// A worker flushes its spans when it reaches this count or this interval.
				"tracing.opentelemetry.min_flush_spans":   structpb.NewNumberValue(100),
				"tracing.opentelemetry.flush_interval_ms": structpb.NewNumberValue(1000),
			},
		}}},
		{Name: wire.RuntimeLayer, LayerSpecifier: &bootstrapv3.RuntimeLayer_RtdsLayer_{RtdsLayer: &bootstrapv3.RuntimeLayer_RtdsLayer{
			Name:       wire.RuntimeLayer,
			RtdsConfig: wire.ADS(runtimeWait),
		}}},
		// This layer holds hcm.LiveStats and hcm.TapMinStatus.
		{Name: "admin", LayerSpecifier: &bootstrapv3.RuntimeLayer_AdminLayer_{AdminLayer: &bootstrapv3.RuntimeLayer_AdminLayer{}}},
	}}
}
