package envoy

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strconv"

	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	endpointv3 "github.com/envoyproxy/go-control-plane/envoy/config/endpoint/v3"
	"google.golang.org/protobuf/types/known/structpb"

	"aether.io/aether/internal/envoy/check"
	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/envoy/wire"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/resource"
)

// Validate returns an *InvalidError if Envoy would reject the endpoints.
func (e Endpoints) Validate() error {
	return withOrigin(e.Origin, within("endpoints "+e.Cluster, e.check()))
}

func (e Endpoints) check() error {
	if err := checkClusterName(e.Cluster); err != nil {
		return within("cluster", err)
	}
	for _, a := range e.Addresses {
		if err := check.IP(a.IP); err != nil {
			return within("address "+a.IP, err)
		}
		if netip.MustParseAddr(a.IP).IsUnspecified() {
			return invalid("address "+a.IP, "must not be the unspecified address")
		}
		if err := check.Port(a.Port); err != nil {
			return within(fmt.Sprintf("address %s port %d", a.IP, a.Port), err)
		}
		if a.Identity != "" {
			if err := (SubjectName{URI: true, Value: a.Identity}).check(); err != nil {
				return within("address "+a.IP+": identity", err)
			}
		}
	}
	return nil
}

// Resource encodes the endpoints under the name that their cluster expects. An empty list is valid, and
// makes requests to the cluster fail with 503.
func (e Endpoints) Resource() (*resource.Resource, error) {
	if err := e.Validate(); err != nil {
		return nil, err
	}
	m := &endpointv3.ClusterLoadAssignment{ClusterName: e.MeshPeers().EndpointsName(e.Cluster)}
	if len(e.Addresses) > 0 {
		group := &endpointv3.LocalityLbEndpoints{Locality: &corev3.Locality{}}
		// Sort the addresses so that the encoding does not depend on their input order.
		for _, a := range e.uniqueAddresses() {
			group.LbEndpoints = append(group.LbEndpoints, a.encode())
		}
		m.Endpoints = append(m.Endpoints, group)
	}
	return encode(m.GetClusterName(), m, e.Origin)
}

// uniqueAddresses returns the addresses sorted and deduplicated by IP and port. While an IP moves between pods,
// two EndpointSlices may list it with different pod names.
func (e Endpoints) uniqueAddresses() []Address {
	sorted := slices.SortedFunc(slices.Values(e.Addresses), Address.compare)
	return slices.CompactFunc(sorted, func(a, b Address) bool { return a.IP == b.IP && a.Port == b.Port })
}

func (a Address) compare(o Address) int {
	return cmp.Or(cmp.Compare(a.IP, o.IP), cmp.Compare(a.Port, o.Port), cmp.Compare(a.Namespace, o.Namespace), cmp.Compare(a.Pod, o.Pod))
}

// encode returns the endpoint. A pod in the mesh is dialed at the mesh's port, and finds the target port
// in the SNI.
func (a Address) encode() *endpointv3.LbEndpoint {
	endpoint, metadata := &endpointv3.Endpoint{Address: wire.SocketAddress(a.IP, a.Port)}, a.metadata()
	if a.Identity != "" {
		endpoint = &endpointv3.Endpoint{Address: wire.SocketAddress(a.IP, mesh.InboundPort), Hostname: strconv.Itoa(int(a.Port))}
		if metadata == nil {
			metadata = &corev3.Metadata{FilterMetadata: map[string]*structpb.Struct{}}
		}
		metadata.FilterMetadata[socketMatchMetadata] = meshSocket()
	}
	return &endpointv3.LbEndpoint{HostIdentifier: &endpointv3.LbEndpoint_Endpoint{Endpoint: endpoint}, Metadata: metadata}
}

// metadata returns the endpoint metadata that identifies the pod in per-pod metrics.
func (a Address) metadata() *corev3.Metadata {
	if a.Pod == "" {
		return nil
	}
	return &corev3.Metadata{FilterMetadata: map[string]*structpb.Struct{hcm.EndpointMetadata: {Fields: map[string]*structpb.Value{
		hcm.EndpointPod:          structpb.NewStringValue(a.Pod),
		hcm.EndpointPodNamespace: structpb.NewStringValue(a.Namespace),
	}}}}
}
