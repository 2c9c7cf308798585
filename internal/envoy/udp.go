package envoy

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"time"

	matchv3 "github.com/cncf/xds/go/xds/type/matcher/v3"
	clusterv3 "github.com/envoyproxy/go-control-plane/envoy/config/cluster/v3"
	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	endpointv3 "github.com/envoyproxy/go-control-plane/envoy/config/endpoint/v3"
	listenerv3 "github.com/envoyproxy/go-control-plane/envoy/config/listener/v3"
	udpv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/udp/udp_proxy/v3"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"aether.io/aether/internal/envoy/check"
	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/envoy/wire"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
)

// UDPListener is one bound UDP port of one Gateway. Envoy's UDP proxy has no weights, and ends all sessions
// when its listener or cluster changes. The listener therefore has one constant cluster, and a route
// changes only that cluster's [UDPEndpoints] (ADR 0059).
type UDPListener struct {
	Name        string        // <ns>/<gateway>/<port>/udp; also names the cluster
	Address     string        // IP to bind
	Port        uint32        // port to bind, including any port offset
	MaxSessions uint32        // 0 selects the default
	IdleTimeout time.Duration // of a session; 0 selects the default
	Telemetry   hcm.Stream
	Origin      []object.Key
}

const (
	// Each session takes an ephemeral port, of which Linux has about 28,000 by default.
	defaultUDPSessions = 16384
	udpIdleTimeout     = 30 * time.Second // as in Linux's connection tracking
	maxDatagram        = 9000             // bytes from a backend; Envoy's default of 1500 would drop large DNS responses
)

// Validate returns an *InvalidError if Envoy would reject the listener.
func (l UDPListener) Validate() error {
	return withOrigin(l.Origin, within("listener "+l.Name, cmp.Or(
		within("name", checkClusterName(l.Name)),
		within("address", check.IP(l.Address)),
		within(fmt.Sprintf("port %d", l.Port), check.Port(l.Port)),
		l.Telemetry.Validate(),
	)))
}

// Resources validates and encodes the listener and its cluster.
func (l UDPListener) Resources() ([]*resource.Resource, error) {
	if err := l.Validate(); err != nil {
		return nil, err
	}
	m, err := l.listener()
	if err != nil {
		return nil, withOrigin(l.Origin, within("listener "+l.Name, err))
	}
	listener, err := encode(l.Name, m, l.Origin)
	if err != nil {
		return nil, err
	}
	cluster, err := encode(l.Name, l.cluster(), l.Origin)
	if err != nil {
		return nil, err
	}
	return []*resource.Resource{listener, cluster}, nil
}

func (l UDPListener) listener() (*listenerv3.Listener, error) {
	var p wire.Packer
	logs, err := l.Telemetry.SessionLogs()
	p.Check(err)
	socket := &corev3.UdpSocketConfig{MaxRxDatagramSize: wrapperspb.UInt64(maxDatagram), PreferGro: wrapperspb.Bool(false)}
	proxy := p.Pack(&udpv3.UdpProxyConfig{
		StatPrefix: l.Telemetry.StatPrefix(),
		RouteSpecifier: &udpv3.UdpProxyConfig_Matcher{Matcher: &matchv3.Matcher{OnNoMatch: &matchv3.Matcher_OnMatch{
			OnMatch: &matchv3.Matcher_OnMatch_Action{Action: p.MatcherExtension("route", &udpv3.Route{Cluster: l.Name})},
		}}},
		IdleTimeout: durationpb.New(cmp.Or(l.IdleTimeout, udpIdleTimeout)), UpstreamSocketConfig: socket, AccessLog: logs,
	})
	address := wire.SocketAddress(l.Address, l.Port)
	address.GetSocketAddress().Protocol = corev3.SocketAddress_UDP
	return &listenerv3.Listener{
		Name: l.Name, Address: address,
		EnableReusePort:   wrapperspb.Bool(true), // Envoy requires it to keep a session on one worker
		UdpListenerConfig: &listenerv3.UdpListenerConfig{DownstreamSocketConfig: splittingSocket()},
		ListenerFilters: []*listenerv3.ListenerFilter{{
			Name: "envoy.filters.udp_listener.udp_proxy", ConfigType: &listenerv3.ListenerFilter_TypedConfig{TypedConfig: proxy},
		}},
	}, p.Err()
}

// splittingSocket configures the socket of a listener. Envoy always lets the kernel join the datagrams of one sender
// there (UDP_GRO), but splits them again only with this setting. Otherwise it forwards them as one, or drops them.
func splittingSocket() *corev3.UdpSocketConfig {
	return &corev3.UdpSocketConfig{PreferGro: wrapperspb.Bool(true)}
}

func (l UDPListener) cluster() *clusterv3.Cluster {
	return &clusterv3.Cluster{
		Name: l.Name, AltStatName: l.Telemetry.StatPrefix(),
		ClusterDiscoveryType: &clusterv3.Cluster_Type{Type: clusterv3.Cluster_EDS},
		EdsClusterConfig:     &clusterv3.Cluster_EdsClusterConfig{EdsConfig: wire.ADS(endpointWait)},
		LbPolicy:             clusterv3.Cluster_ROUND_ROBIN,
		// By default, workers learn of a new weight up to a second late.
		CommonLbConfig: &clusterv3.Cluster_CommonLbConfig{UpdateMergeWindow: durationpb.New(0)},
		CircuitBreakers: &clusterv3.CircuitBreakers{Thresholds: []*clusterv3.CircuitBreakers_Thresholds{{
			MaxConnections: wrapperspb.UInt32(cmp.Or(l.MaxSessions, defaultUDPSessions)),
		}}},
	}
}

// UDPEndpoints holds the backends of a [UDPListener].
type UDPEndpoints struct {
	Cluster  string
	Backends []UDPBackend
	Origin   []object.Key
}

// UDPBackend receives a share of a listener's sessions. Without addresses, their datagrams are dropped.
type UDPBackend struct {
	Weight    uint32
	Addresses []Address
}

// totalWeight is approximately the sum of the endpoints' weights. It resolves the smallest share that a
// route can express, and is far below Envoy's limit of 32 bits.
const totalWeight = 1 << 24

// Resource validates and encodes the endpoints. Each backend's share is divided among its addresses.
func (e UDPEndpoints) Resource() (*resource.Resource, error) {
	var sum uint64
	for _, b := range e.Backends {
		if err := (Endpoints{Cluster: e.Cluster, Addresses: b.Addresses, Origin: e.Origin}).Validate(); err != nil {
			return nil, err
		}
		sum += uint64(b.Weight)
	}
	// Backends can have an address in common, and Envoy would ignore its second occurrence.
	weights := map[netip.AddrPort]uint32{}
	for _, b := range e.Backends {
		if b.Weight == 0 {
			continue
		}
		addresses := b.targets()
		for _, a := range addresses {
			weights[a] += uint32(max(1, totalWeight*uint64(b.Weight)/sum/uint64(len(addresses))))
		}
	}
	group := &endpointv3.LocalityLbEndpoints{Locality: &corev3.Locality{}}
	for _, a := range slices.SortedFunc(maps.Keys(weights), netip.AddrPort.Compare) {
		endpoint := Address{IP: a.Addr().String(), Port: uint32(a.Port())}.encode()
		endpoint.LoadBalancingWeight = wrapperspb.UInt32(weights[a])
		group.LbEndpoints = append(group.LbEndpoints, endpoint)
	}
	return encode(e.Cluster, &endpointv3.ClusterLoadAssignment{ClusterName: e.Cluster, Endpoints: []*endpointv3.LocalityLbEndpoints{group}}, e.Origin)
}

// targets returns the backend's validated addresses. If it has none, it returns port 0 of the loopback
// address, to which no socket can be bound.
func (b UDPBackend) targets() []netip.AddrPort {
	if len(b.Addresses) == 0 {
		return []netip.AddrPort{netip.MustParseAddrPort("127.0.0.1:0")}
	}
	list := make([]netip.AddrPort, len(b.Addresses))
	for i, a := range b.Addresses {
		list[i] = netip.AddrPortFrom(netip.MustParseAddr(a.IP), uint16(a.Port))
	}
	return list
}
