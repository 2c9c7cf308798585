// Package mesh builds the resources of a node's Envoy, which listens and dials inside the network
// namespaces of the node's pods. Each pod has six listeners, whose size does not depend on the size of
// the mesh. Clusters and route scopes are shared by all pods. The package does no I/O.
package mesh

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"path"
	"strings"
	"time"

	listenerv3 "github.com/envoyproxy/go-control-plane/envoy/config/listener/v3"
	valuev3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/common/set_filter_state/v3"
	statev3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/network/set_filter_state/v3"
	tcpv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/network/tcp_proxy/v3"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/envoy/check"
	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/envoy/wire"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/resource"
)

// Pod is a pod sandbox on the node.
type Pod struct {
	Sandbox         string // unique ID
	Netns           string // path of the network namespace
	Namespace, Name string
	Identity        string     // SPIFFE ID
	IP              netip.Addr // where the application is dialed; IPv4 if the pod has both families
	SecondIP        netip.Addr // the IPv6 address of a dual-stack pod; otherwise invalid
	Leaving         bool       // omit the outbound HTTP listener
	// HTTPPorts are parsed as HTTP even if the caller dialed the pod's IP, so that no caller can forge
	// x-forwarded-client-cert there. Only TLS passes. They must be sorted. Changing them closes no connection.
	HTTPPorts []uint32
	Recheck   bool         // report the open requests; see [hcm.RecheckLog]
	Strict    bool         // the pod refuses plaintext, so its application may trust that header
	Access    *mesh.Access // the calls that the pod accepts
	Egress    *Egress      // the outside destinations of the pod; nil omits the listeners for them
	AccessLog string       // path of the JSON Lines access log; empty disables it
	Collector bool         // export access logs and traces to the collector

	ClientAge time.Duration // see [hcm.Pod]
	Slot      mesh.Slot     // selects the listeners' ports

	Buffers Buffers
}

// The roles of a pod's listeners. Each is the end of a listener's name, and its label in metrics.
const (
	outboundHTTP = "outbound_http"
	outboundTCP  = "outbound_tcp"
	outboundPod  = "outbound_pod"
	outboundNode = "outbound_node"
	inbound      = "inbound"
	relay        = "inbound_relay"
)

// Filter state keys that Envoy reads.
const (
	clusterKey     = "envoy.tcp_proxy.cluster"
	serverNameKey  = "envoy.network.upstream_server_name"
	destinationKey = "envoy.network.transport_socket.original_dst_address"
)

const (
	// bufferLimit is the number of bytes that a connection buffers before its source is paused. It equals
	// hcm.LocalWindow. Lower limits cost CPU time in bulk transfers, and higher ones cost memory
	// for each receiver that stalls (BenchmarkPrices and BenchmarkStalledStreams in test/component/mesh).
	bufferLimit = 256 << 10
	// earlyDataLimit is the number of bytes that the inbound side reads before the application has accepted.
	earlyDataLimit = 64 << 10

	// noCluster does not exist. A TCP proxy falls back to it for an unknown destination, such as its own
	// listener's address, and closes the connection.
	noCluster = "aether-none"

	tcpProxyFilter = "envoy.filters.network.tcp_proxy"
	setStateFilter = "envoy.filters.network.set_filter_state"

	maxConnectAttempts = 3
	handshakeTimeout   = 10 * time.Second
)

// Validate returns an error that names the first invalid field.
func (p Pod) Validate() error {
	_, identityErr := trustDomain(p.Identity)
	var netnsErr, ipErr error
	if !path.IsAbs(p.Netns) || strings.ContainsAny(p.Netns, "%\x00\r\n") {
		netnsErr = errors.New("must be an absolute path without % or a line break")
	}
	if !IsReachable(p.IP) {
		ipErr = errors.New("must be a unicast address")
	}
	if p.SecondIP.IsValid() && (!p.IP.Is4() || !p.SecondIP.Is6() || !IsReachable(p.SecondIP)) {
		ipErr = fmt.Errorf("must be an IPv4 address, and the second address %s an IPv6 unicast address", p.SecondIP)
	}
	return cmp.Or(
		field("sandbox", p.Sandbox, check.Name(p.Sandbox)), field("network namespace", p.Netns, netnsErr),
		field("namespace", p.Namespace, check.Table(p.Namespace)), field("name", p.Name, check.Table(p.Name)),
		field("identity", p.Identity, identityErr), field("IP", p.IP.String(), ipErr),
	)
}

func field(name, value string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s %q: %w", name, value, err)
}

func (p Pod) roles() []string {
	if p.Leaving {
		return []string{inbound, relay, outboundNode, outboundPod, outboundTCP}
	}
	return []string{inbound, relay, outboundHTTP, outboundNode, outboundPod, outboundTCP}
}

func (p Pod) listenerName(role string) string { return p.Sandbox + "/" + role }

// Needs returns the names of the pod's listeners and of the shared resources that they use, sorted.
func (p Pod) Needs() []resource.Name {
	names := []resource.Name{
		{TypeURL: envoy.ClusterType, Name: hcm.ApplicationCluster},
		{TypeURL: envoy.ClusterType, Name: p.relayCluster()},
		{TypeURL: envoy.ScopedRouteType, Name: p.inboundScope()},
		{TypeURL: envoy.SecretType, Name: rootsSecret},
		{TypeURL: envoy.SecretType, Name: clientSecret(p.Identity)},
		{TypeURL: envoy.SecretType, Name: serverSecret(p.Identity)},
	}
	for _, role := range p.roles() {
		names = append(names, resource.Name{TypeURL: envoy.ListenerType, Name: p.listenerName(role)})
	}
	return resource.SortNames(append(names, p.EgressNeeds()...))
}

// Resources returns the pod's listeners, its route scopes and the cluster of its relay.
func (p Pod) Resources() ([]*resource.Resource, error) {
	if err := p.Validate(); err != nil {
		return nil, err
	}
	var b builder
	routes := p.side(true).InboundRoutes(&b.Packer, p.requestRules(&b), p.Strict)
	p.addChecks(&b, routes)
	b.addScope(routes)
	b.add(p.relayCluster(), p.toRelay(&b))
	for _, role := range p.roles() {
		var l *listenerv3.Listener
		switch role {
		case inbound:
			l = p.inbound(&b)
		case relay:
			l = p.relay(&b)
		default:
			l = p.outbound(&b, role)
		}
		b.add(l.GetName(), l)
	}
	if p.Egress != nil {
		b.addScope(p.egressRoutes())
	}
	for _, role := range p.egressRoles() {
		b.add(p.listenerName(role), p.egress(&b, role))
	}
	return b.result()
}

// listener returns a listener on the counterpart of port in the pod's slot.
func (p Pod) listener(role string, port uint32) *listenerv3.Listener {
	port = uint32(p.Slot.Port(uint16(port)))
	receive, keepalive := p.Buffers.local(), slowKeepalive()
	if role == inbound {
		receive, keepalive = p.Buffers.Receive, wire.QuickKeepalive()
	}
	l := &listenerv3.Listener{
		Name: p.listenerName(role), StatPrefix: role,
		PerConnectionBufferLimitBytes:        wrapperspb.UInt32(bufferLimit),
		SocketOptions:                        wire.BufferLimits(receive),
		MaxConnectionsToAcceptPerSocketEvent: wrapperspb.UInt32(wire.AcceptBatch),
		// On loopback, the probes keep a half-closed connection in the kernel's table of address translations.
		TcpKeepalive: keepalive.Encode(),
		// With SO_REUSEPORT, the application could bind the port and take part of the traffic.
		EnableReusePort: wrapperspb.Bool(false),
		// Without SO_REUSEPORT, the worker that wakes first would accept most connections.
		ConnectionBalanceConfig: &listenerv3.Listener_ConnectionBalanceConfig{
			BalanceType: &listenerv3.Listener_ConnectionBalanceConfig_ExactBalance_{ExactBalance: &listenerv3.Listener_ConnectionBalanceConfig_ExactBalance{}},
		},
	}
	p.bind(l, role, port)
	return l
}

// setState returns a filter that sets the given filter state and the pod's network namespace.
func (p Pod) setState(b *builder, state ...*valuev3.FilterStateValue) *listenerv3.Filter {
	return b.Filter(setStateFilter, &statev3.Config{OnNewConnection: append(state, hcm.PoolKey(hcm.NetnsKey, p.Netns))})
}

func (p Pod) side(inbound bool) hcm.Pod {
	return hcm.Pod{
		Namespace: p.Namespace, Name: p.Name, Identity: p.Identity, Inbound: inbound, Scope: p.inboundScope(),
		AccessLog: p.AccessLog, Collector: p.Collector, ClientAge: p.ClientAge, PeerWindow: p.Buffers.window(),
	}
}

func httpManager(b *builder, side hcm.Pod) *listenerv3.Filter {
	filter, err := side.Filter()
	b.Check(err)
	return filter
}

func tcpProxy(b *builder, side hcm.Pod, role, cluster string) *tcpv3.TcpProxy {
	logs, err := side.ConnectionLogs()
	b.Check(err)
	return &tcpv3.TcpProxy{
		StatPrefix: role, ClusterSpecifier: &tcpv3.TcpProxy_Cluster{Cluster: cluster}, IdleTimeout: durationpb.New(0), AccessLog: logs,
		AccessLogOptions: &tcpv3.TcpProxy_TcpAccessLogOptions{FlushAccessLogOnConnected: true},
	}
}
