package mesh

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"time"

	clusterv3 "github.com/envoyproxy/go-control-plane/envoy/config/cluster/v3"
	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	endpointv3 "github.com/envoyproxy/go-control-plane/envoy/config/endpoint/v3"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/structpb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/envoy/check"
	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/envoy/wire"
	"aether.io/aether/internal/model/clustername"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/resource"
)

const (
	tcpPrefix = "tcp/" // followed by the address and port that callers dial

	endpointWait = 5 * time.Second // how long missing endpoints delay a cluster
)

// CheckService returns an error that names the first invalid field of a Service record.
func CheckService(s *meshv1.Service) error {
	err := cmp.Or(field("namespace", s.GetNamespace(), check.Table(s.GetNamespace())), field("name", s.GetName(), check.Table(s.GetName())))
	for _, ip := range s.GetClusterIps() {
		err = cmp.Or(err, field("cluster IP", ip, check.IP(ip)))
	}
	for _, ip := range s.GetLoadBalancerIps() {
		err = cmp.Or(err, field("load balancer IP", ip, check.IP(ip)))
	}
	for _, port := range s.GetPorts() {
		portErr := cmp.Or(check.Port(port.GetPort()), check.Port(cmp.Or(port.GetNodePort(), 1)))
		for _, e := range port.GetEndpoints() {
			portErr = cmp.Or(portErr, field("endpoint", e.GetIp(), checkEndpoint(e)))
		}
		for _, e := range port.GetRemoteEndpoints() {
			portErr = cmp.Or(portErr, field("remote endpoint", e.GetIp(), checkRemoteEndpoint(e)))
		}
		if err == nil && portErr != nil {
			err = fmt.Errorf("port %d: %w", port.GetPort(), portErr)
		}
	}
	return err
}

func checkEndpoint(e *meshv1.Endpoint) error {
	if identity := e.GetIdentity(); identity != "" {
		if _, err := trustDomain(identity); err != nil {
			return field("identity", identity, err)
		}
	}
	return cmp.Or(check.IP(e.GetIp()), field("port", fmt.Sprint(e.GetPort()), check.Port(e.GetPort())))
}

// ServicePort is one port of a Service record that passed CheckService.
type ServicePort struct {
	Service *meshv1.Service
	Port    *meshv1.Port
	Policy  PortPolicy
	Node    string // the local node
	Zone    string // the local node's zone; may be empty
	// NoIPv6 omits IPv6 cluster IPs and endpoints, for a node whose kernel has no IPv6.
	NoIPv6 bool

	// External means that callers dial a load balancer or a node, so internalTrafficPolicy does not apply.
	External bool
	noIPv4   bool

	Buffers Buffers
}

func (s ServicePort) httpName() string {
	return mesh.HTTPCluster(s.Service.GetNamespace(), s.Service.GetName(), s.Port.GetPort())
}

// DefaultScope returns the route scope that sends all requests for an address to the HTTP cluster. Without hasCluster,
// each request passes a filter that requests the cluster if Envoy lacks it.
func (s ServicePort) DefaultScope(address netip.AddrPort, hasCluster bool) (*resource.Resource, error) {
	var b builder
	routes := hcm.MeshRoutes(mesh.ScopeName(address), hcm.KeepFamily(address.Addr(), hcm.DefaultRoute(s.httpName()), hcm.TunnelRoute(s.httpName()))...)
	if !hasCluster {
		hcm.RequestClusters(&b.Packer, routes)
	}
	b.addScope(routes)
	return b.only()
}

// HTTPCluster returns the cluster for HTTP requests, and its endpoints.
func (s ServicePort) HTTPCluster() ([]*resource.Resource, error) {
	var b builder
	s = s.limitTo(s.ClusterIPs()...)
	c := s.cluster(&b, s.httpName(), clusterv3.Cluster_LEAST_REQUEST)
	options := httpOptions(&b, s.Buffers.window())
	if len(s.peers().Identities()) > 0 {
		options.CommonHttpProtocolOptions.IdleTimeout = durationpb.New(peerIdleTimeout)
		options.CommonHttpProtocolOptions.MaxConnectionDuration = durationpb.New(maxConnectionAge)
		hcm.RetryMarked(&b.Packer, options)
	} else { // without marks, the limit for dropped requests must apply to all failures
		options.RetryPolicy.NumRetries = wrapperspb.UInt32(1)
	}
	options.RetryPolicy.RetryPriority = s.retryPriority(&b)
	options.HashPolicy = s.hashPolicy()
	setHTTPOptions(&b, c, options)
	b.add(c.GetName(), c)
	return b.result()
}

// TCPCluster returns the cluster for TCP connections to an address, and its endpoints. The unspecified
// address stands for those of all nodes. Without preload, Envoy gets the cluster on demand.
func (s ServicePort) TCPCluster(address netip.AddrPort, preload bool) ([]*resource.Resource, error) {
	var b builder
	s = s.limitTo(address.Addr())
	s.Policy = s.Policy.forTCP()
	// A TCP proxy cannot exclude an endpoint that just failed, but round robin selects another.
	c := s.cluster(&b, TCPClusterName(address), clusterv3.Cluster_ROUND_ROBIN, mesh.ALPNTCP)
	stats := clustername.Name{MeshTCP: true, Namespace: s.Service.GetNamespace(), Service: s.Service.GetName(), Port: s.Port.GetPort()}
	c.AltStatName = stats.String() // Envoy ends the cluster label of a metric at the first dot
	if !preload {
		c.Metadata.FilterMetadata[onDemandKey] = &structpb.Struct{}
	}
	b.add(c.GetName(), c)
	return b.result()
}

// cluster returns a cluster and adds its endpoints. TLS is the default transport, and only endpoints
// that are marked as not enrolled get plaintext.
func (s ServicePort) cluster(b *builder, name string, balancing clusterv3.Cluster_LbPolicy, alpn ...string) *clusterv3.Cluster {
	c := newCluster(b, name, clusterv3.Cluster_EDS, s.Buffers.Receive)
	if name = s.peers().EndpointsName(name); s.isDualStack() {
		name += "|dual-stack" // a cluster with subsets and its endpoints are replaced in one step
	}
	c.EdsClusterConfig = &clusterv3.Cluster_EdsClusterConfig{EdsConfig: wire.ADS(endpointWait), ServiceName: name}
	c.Metadata = metadata(map[string]string{hcm.ClusterService: s.Service.GetHostname()})
	c.TransportSocket = clientTLS{peers: s.peers().Identities(), alpn: alpn, hostSNI: true}.transportSocket(b)
	c.TransportSocketMatches = []*clusterv3.Cluster_TransportSocketMatch{{
		Name: "plaintext", Match: plaintext(), TransportSocket: b.rawSocket(),
	}}
	s.tune(c, balancing)
	if s.dialsIPv6() {
		allowIPv6(c)
	}
	if s.isDualStack() {
		c.LbSubsetConfig = hcm.FamilySubsets()
	}
	c.OutlierDetection, c.CommonLbConfig = envoy.OutlierDetection(), envoy.EjectionBalancing()

	var endpoints []*endpointv3.LbEndpoint
	for _, e := range s.endpoints() {
		endpoints = append(endpoints, s.lbEndpoint(e))
	}
	b.add(name, s.withRemote(assignment(name, endpoints...)))
	return c
}

// peers summarizes the enrolled endpoints in any state, so that a change of readiness does not replace
// the cluster.
func (s ServicePort) peers() envoy.MeshPeers {
	var all envoy.Endpoints
	for _, e := range slices.Concat(s.Port.GetEndpoints(), s.remoteEndpoints()) {
		all.Addresses = append(all.Addresses, envoy.Address{Port: e.GetPort(), Identity: e.GetIdentity()})
	}
	return all.MeshPeers()
}

func plaintext() *structpb.Struct {
	return &structpb.Struct{Fields: map[string]*structpb.Value{"plaintext": structpb.NewBoolValue(true)}}
}

// lbEndpoint returns an endpoint. An enrolled one is dialed at its inbound listener, and its hostname
// is the target port, which becomes the SNI.
func lbEndpoint(e *meshv1.Endpoint) *endpointv3.LbEndpoint {
	endpoint := &endpointv3.Endpoint{Address: wire.SocketAddress(e.GetIp(), mesh.InboundPort), Hostname: strconv.Itoa(int(e.GetPort()))}
	labels := metadata(map[string]string{hcm.EndpointPod: e.GetPodName(), hcm.EndpointPodNamespace: e.GetPodNamespace()})
	if e.GetIdentity() == "" {
		endpoint = &endpointv3.Endpoint{Address: wire.SocketAddress(e.GetIp(), e.GetPort())}
		labels.FilterMetadata["envoy.transport_socket_match"] = plaintext()
	}
	return &endpointv3.LbEndpoint{HostIdentifier: &endpointv3.LbEndpoint_Endpoint{Endpoint: endpoint}, Metadata: labels}
}

func assignment(cluster string, endpoints ...*endpointv3.LbEndpoint) *endpointv3.ClusterLoadAssignment {
	m := &endpointv3.ClusterLoadAssignment{ClusterName: cluster}
	if len(endpoints) > 0 {
		m.Endpoints = []*endpointv3.LocalityLbEndpoints{{Locality: &corev3.Locality{}, LbEndpoints: endpoints}}
	}
	return m
}

// metadata returns the values that access logs and per-pod metrics read. It omits empty ones.
func metadata(values map[string]string) *corev3.Metadata {
	fields := map[string]*structpb.Value{}
	for key, value := range values {
		if value != "" {
			fields[key] = structpb.NewStringValue(value)
		}
	}
	return &corev3.Metadata{FilterMetadata: map[string]*structpb.Struct{hcm.EndpointMetadata: {Fields: fields}}}
}
