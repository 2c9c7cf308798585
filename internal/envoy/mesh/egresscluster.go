package mesh

import (
	"net/netip"
	"slices"
	"time"

	clusterv3 "github.com/envoyproxy/go-control-plane/envoy/config/cluster/v3"
	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	forwardv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/clusters/dynamic_forward_proxy/v3"
	dnscachev3 "github.com/envoyproxy/go-control-plane/envoy/extensions/common/dynamic_forward_proxy/v3"
	caresv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/network/dns_resolver/cares/v3"
	"google.golang.org/protobuf/types/known/durationpb"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/model/resource"
)

const (
	// egressCluster dials the original address of a connection to an outside destination.
	egressCluster = "aether-egress"

	outsideConnectTimeout = 10 * time.Second
	// outsideIdleTimeout closes idle connections before common web servers do, after 5 s.
	outsideIdleTimeout = 4 * time.Second
)

// family is an IP family in which Envoy resolves and dials hostnames.
type family struct {
	name      string
	marker    string // the family's unspecified address, as [Pod.byFamily] formats it
	addresses netip.Prefix
	lookup    clusterv3.Cluster_DnsLookupFamily
}

func (p Pod) families() (list []family) {
	if p.IP.Is4() {
		list = append(list, family{"ipv4", "0.0.0.0", netip.PrefixFrom(netip.IPv4Unspecified(), 0), clusterv3.Cluster_V4_ONLY})
	}
	if p.hasIPv6() {
		list = append(list, family{"ipv6", "[::]", netip.PrefixFrom(netip.IPv6Unspecified(), 0), clusterv3.Cluster_V6_ONLY})
	}
	return list
}

// cluster names the cluster that dials hostnames, and its DNS cache. Each namespace has its own, because a pod can
// fill the cache with the names under a wildcard.
func (f family) cluster(namespace string) string {
	return egressCluster + "/" + namespace + "/" + f.name
}

// cache resolves without search domains, with which a Service could stand in for an outside name.
func (f family) cache(b *builder, namespace string) *dnscachev3.DnsCacheConfig {
	return &dnscachev3.DnsCacheConfig{
		Name: f.cluster(namespace), DnsLookupFamily: f.lookup, DnsRefreshRate: durationpb.New(5 * time.Second),
		DnsFailureRefreshRate: &clusterv3.Cluster_RefreshRate{BaseInterval: durationpb.New(time.Second), MaxInterval: durationpb.New(10 * time.Second)},
		TypedDnsResolverConfig: b.Extension("envoy.network.dns_resolver.cares", &caresv3.CaresDnsResolverConfig{
			DnsResolverOptions: &corev3.DnsResolverOptions{NoDefaultSearchDomain: true},
		}),
	}
}

// EgressNeeds returns the part of [Pod.Needs] that is for EgressPolicies.
func (p Pod) EgressNeeds() []resource.Name {
	if p.Egress == nil {
		return nil
	}
	names := []resource.Name{{TypeURL: envoy.ClusterType, Name: egressCluster}, {TypeURL: envoy.ScopedRouteType, Name: p.egressScope()}}
	for _, f := range p.families() {
		names = append(names, resource.Name{TypeURL: envoy.ClusterType, Name: f.cluster(p.Namespace)})
	}
	for _, role := range p.egressRoles() {
		names = append(names, resource.Name{TypeURL: envoy.ListenerType, Name: p.listenerName(role)})
	}
	return names
}

// addEgressClusters adds the clusters for the pods with EgressPolicies.
func (n Node) addEgressClusters(b *builder) {
	added := map[string]bool{}
	for _, p := range n.Pods {
		if p.Egress == nil {
			continue
		}
		for _, f := range p.families() {
			if name := f.cluster(p.Namespace); !added[name] {
				added[name] = true
				c := n.outsideCluster(b, name, f.addresses.Addr().Is6())
				c.ClusterDiscoveryType = &clusterv3.Cluster_ClusterType{ClusterType: &clusterv3.Cluster_CustomClusterType{
					Name: "envoy.clusters.dynamic_forward_proxy", TypedConfig: b.Pack(&forwardv3.ClusterConfig{
						ClusterImplementationSpecifier: &forwardv3.ClusterConfig_DnsCacheConfig{DnsCacheConfig: f.cache(b, p.Namespace)},
						AllowInsecureClusterOptions:    true, // Envoy starts no TLS
					}),
				}}
				b.add(name, c)
			}
		}
	}
	if len(added) > 0 {
		b.add(egressCluster, n.outsideCluster(b, egressCluster, slices.ContainsFunc(n.Pods, Pod.hasIPv6)))
	}
}

func (n Node) outsideCluster(b *builder, name string, ipv6 bool) *clusterv3.Cluster {
	c := newCluster(b, name, clusterv3.Cluster_ORIGINAL_DST, 0) // a fixed buffer would slow down distant servers
	c.LbPolicy, c.ConnectTimeout = clusterv3.Cluster_CLUSTER_PROVIDED, durationpb.New(outsideConnectTimeout)
	c.UpstreamConnectionOptions.TcpKeepalive = slowKeepalive().Encode()
	c.ConnectionPoolPerDownstreamConnection = true // a server may tie a login to a connection
	if ipv6 {
		allowIPv6(c)
	}
	options := httpOptions(b, n.Buffers.window())
	options.CommonHttpProtocolOptions.IdleTimeout = durationpb.New(outsideIdleTimeout)
	options.RetryPolicy.RetryHostPredicate = nil // there is only one endpoint
	setHTTPOptions(b, c, options)
	return c
}
