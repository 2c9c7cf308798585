package hcm

import (
	"net/netip"

	clusterv3 "github.com/envoyproxy/go-control-plane/envoy/config/cluster/v3"
	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	routev3 "github.com/envoyproxy/go-control-plane/envoy/config/route/v3"
	"google.golang.org/protobuf/types/known/structpb"
)

// The HTTP cluster of a dual-stack Service has one subset of endpoints per IP family, so that a route can
// name a backend without knowing its families. A request uses the subset of the cluster IP that the caller
// dialed. The cluster of a single-stack Service has no subsets, and ignores the route's choice.

// BalancerMetadata is the metadata namespace that Envoy's load balancers read.
const BalancerMetadata = "envoy.lb"

const ipv6Key = "ipv6"

// Family returns the BalancerMetadata that identifies the endpoints of one IP family.
func Family(ipv6 bool) *structpb.Struct {
	return &structpb.Struct{Fields: map[string]*structpb.Value{ipv6Key: structpb.NewBoolValue(ipv6)}}
}

// FamilySubsets returns the subsets of a dual-stack cluster. Requests that select none use IPv4.
func FamilySubsets() *clusterv3.Cluster_LbSubsetConfig {
	return &clusterv3.Cluster_LbSubsetConfig{
		FallbackPolicy: clusterv3.Cluster_LbSubsetConfig_DEFAULT_SUBSET, DefaultSubset: Family(false),
		SubsetSelectors: []*clusterv3.Cluster_LbSubsetConfig_LbSubsetSelector{{
			Keys: []string{ipv6Key}, FallbackPolicy: clusterv3.Cluster_LbSubsetConfig_LbSubsetSelector_NO_FALLBACK,
		}},
	}
}

// KeepFamily makes the routes of a cluster IP select the endpoints of its IP family. It returns routes.
func KeepFamily(clusterIP netip.Addr, routes ...*routev3.Route) []*routev3.Route {
	for _, r := range routes {
		if action := r.GetRoute(); action != nil && clusterIP.Is6() {
			action.MetadataMatch = &corev3.Metadata{FilterMetadata: map[string]*structpb.Struct{BalancerMetadata: Family(true)}}
		}
	}
	return routes
}
