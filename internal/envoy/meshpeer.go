package envoy

import (
	"crypto/sha256"
	"fmt"
	"slices"

	clusterv3 "github.com/envoyproxy/go-control-plane/envoy/config/cluster/v3"
	mutationv3 "github.com/envoyproxy/go-control-plane/envoy/config/common/mutation_rules/v3"
	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	routev3 "github.com/envoyproxy/go-control-plane/envoy/config/route/v3"
	headersv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/header_mutation/v3"
	codecv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/upstream_codec/v3"
	hcmv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/network/http_connection_manager/v3"
	tlsv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/transport_sockets/tls/v3"
	upstreamv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/upstreams/http/v3"
	"google.golang.org/protobuf/types/known/structpb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/envoy/wire"
	"aether.io/aether/internal/model/mesh"
)

// The secrets with which a gateway proxy connects to the mesh. The proxy supplies them itself. Their
// names cannot collide with those generated from Kubernetes objects, which contain a slash.
const (
	ProxySVIDName  = "aether-proxy-svid"
	ProxyRootsName = "aether-proxy-roots"
)

// socketMatchMetadata is the endpoint metadata by which Envoy selects a transport socket.
const socketMatchMetadata = "envoy.transport_socket_match"

// MeshPeers summarizes the endpoints of a cluster that are reached over the mesh's mutual TLS. The zero
// value means that there are none. Get it from [Endpoints.MeshPeers].
type MeshPeers struct {
	identities []string // sorted
	ports      []uint32 // target ports, sorted
}

// MeshPeers returns the summary of the addresses that have an identity.
func (e Endpoints) MeshPeers() MeshPeers {
	var p MeshPeers
	for _, a := range e.Addresses {
		if a.Identity != "" {
			p.identities, p.ports = append(p.identities, a.Identity), append(p.ports, a.Port)
		}
	}
	slices.Sort(p.identities)
	slices.Sort(p.ports)
	return MeshPeers{identities: slices.Compact(p.identities), ports: slices.Compact(p.ports)}
}

// Identities returns the identities of the peers, sorted. The result is read-only.
func (p MeshPeers) Identities() []string { return p.identities }

func (p MeshPeers) exist() bool { return len(p.identities) > 0 }

// EndpointsName returns the name of a cluster's EDS resource. It changes with the peers, so that Envoy
// replaces a cluster and its endpoints in one step. With a constant name, the old cluster would get the
// new endpoints while its replacement warms, and would reach them in plaintext or refuse their identity.
// The ports count because a pooled connection keeps its SNI.
func (p MeshPeers) EndpointsName(cluster string) string {
	if !p.exist() {
		return cluster
	}
	sum := sha256.Sum256(fmt.Append(nil, p.identities, p.ports))
	return fmt.Sprintf("%s|mesh-%x", cluster, sum[:8])
}

// meshSocket is the metadata that selects the transport socket of the mesh.
func meshSocket() *structpb.Struct {
	return &structpb.Struct{Fields: map[string]*structpb.Value{"mesh": structpb.NewBoolValue(true)}}
}

// configureTransport adds mutual TLS for the endpoints that have the meshSocket metadata. Their hostname,
// which is the target port, becomes the SNI.
func (p MeshPeers) configureTransport(m *clusterv3.Cluster, protocol Protocol, caller string) error {
	settings := UpstreamTLS{Trust: ProxyRootsName, Certificate: ProxySVIDName}
	for _, identity := range p.identities {
		settings.Names = append(settings.Names, SubjectName{URI: true, Value: identity})
	}
	common := settings.commonContext(protocol)
	common.TlsParams.TlsMinimumProtocolVersion = tlsv3.TlsParameters_TLSv1_3
	if protocol == TCP {
		common.AlpnProtocols = mesh.StreamALPN(caller)
	}
	var packer wire.Packer
	m.TransportSocketMatches = []*clusterv3.Cluster_TransportSocketMatch{{
		Name: "mesh", Match: meshSocket(),
		TransportSocket: packer.TransportSocket("envoy.transport_sockets.tls", &tlsv3.UpstreamTlsContext{
			CommonTlsContext: common, AutoHostSni: true,
			MaxSessionKeys: wrapperspb.UInt32(0), // peers never resume sessions
		}),
	}}
	return packer.Err()
}

// configureHTTP retries a request of any method after a response with mesh.RetriableHeader. Such responses
// do not count toward ejection, because Envoy would then count the errors of gRPC requests too (ADR 0044).
func (p MeshPeers) configureHTTP(options *upstreamv3.HttpProtocolOptions) error {
	var packer wire.Packer
	filter := func(name string, config wire.Message) *hcmv3.HttpFilter {
		return &hcmv3.HttpFilter{Name: name, ConfigType: &hcmv3.HttpFilter_TypedConfig{TypedConfig: packer.Pack(config)}}
	}
	rename := []*mutationv3.HeaderMutation{
		{Action: &mutationv3.HeaderMutation_Remove{Remove: route.RetriableCarrier}},
		{Action: &mutationv3.HeaderMutation_Append{Append: &corev3.HeaderValueOption{ // adds nothing if the value is empty
			Header: &corev3.HeaderValue{Key: route.RetriableCarrier, Value: "%RESP(" + mesh.RetriableHeader + ")%"},
		}}},
		{Action: &mutationv3.HeaderMutation_Remove{Remove: mesh.RetriableHeader}},
	}
	options.HttpFilters = []*hcmv3.HttpFilter{
		filter("aether.retriable", &headersv3.HeaderMutation{Mutations: &headersv3.Mutations{ResponseMutations: rename}}),
		filter("envoy.filters.http.upstream_codec", &codecv3.UpstreamCodec{}),
	}
	retriable := []*routev3.HeaderMatcher{{Name: route.RetriableCarrier, HeaderMatchSpecifier: &routev3.HeaderMatcher_PresentMatch{PresentMatch: true}}}
	options.RetryPolicy.RetryOn += ",retriable-headers"
	options.RetryPolicy.RetriableHeaders = retriable
	return packer.Err()
}
