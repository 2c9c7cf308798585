package envoy

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	xdscorev3 "github.com/cncf/xds/go/xds/core/v3"
	clusterv3 "github.com/envoyproxy/go-control-plane/envoy/config/cluster/v3"
	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	endpointv3 "github.com/envoyproxy/go-control-plane/envoy/config/endpoint/v3"
	rbacconfigv3 "github.com/envoyproxy/go-control-plane/envoy/config/rbac/v3"
	familyv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/clusters/common/dns/v3"
	dnsv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/clusters/dns/v3"
	forwardv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/clusters/dynamic_forward_proxy/v3"
	dnscachev3 "github.com/envoyproxy/go-control-plane/envoy/extensions/common/dynamic_forward_proxy/v3"
	rbacv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/rbac/v3"
	codecv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/upstream_codec/v3"
	hcmv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/network/http_connection_manager/v3"
	upstreamipv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/rbac/matchers/upstream_ip_port/v3"
	matcherv3 "github.com/envoyproxy/go-control-plane/envoy/type/matcher/v3"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"aether.io/aether/internal/envoy/check"
	"aether.io/aether/internal/envoy/wire"
)

// External is a backend that Envoy finds through DNS. Requests for a [guardedRanges] address get 403. That
// guard applies only to the requests of clients, so the cluster must not be used for mirrors, health checks,
// TCP proxying or any request that Envoy originates, unless OnDemand is set.
type External struct {
	Host string // fully qualified name without the final dot, or an IPv4 address
	Port uint32
	// OnDemand makes the cluster resolve the authority of each request instead, and drop guarded addresses from
	// the answer. It is for requests that Envoy originates, whose authority must be Host and Port.
	OnDemand bool
}

// minDNSRefresh limits how often a name with a short TTL, or without an address, is resolved.
const minDNSRefresh = 5 * time.Second

// guardedRanges returns the addresses that lead to the proxy's own host or to a cloud's metadata service.
func guardedRanges() []string {
	return []string{
		"0.0.0.0/8", "127.0.0.0/8", "169.254.0.0/16", // Linux treats the unspecified address as loopback
		"::/96", "::ffff:0:0/96", "fe80::/10", // the first two include :: and ::1, and embed IPv4 addresses
		"100.100.100.200/32", "168.63.129.16/32", "fd00:ec2::/32", "fd20:ce::254/128", // Alibaba Cloud, Azure, AWS and Google Cloud
	}
}

var guardedPrefixes = sync.OnceValue(func() (list []netip.Prefix) {
	for _, cidr := range guardedRanges() {
		list = append(list, netip.MustParsePrefix(cidr))
	}
	return list
})

// IsGuarded reports whether an address leads to the host that dials it, or to a cloud's metadata service.
func IsGuarded(ip netip.Addr) bool {
	ip = ip.WithZone("") // no prefix contains an address that has a zone
	return slices.ContainsFunc(guardedPrefixes(), func(p netip.Prefix) bool { return p.Contains(ip) })
}

// IsZero reports whether the backend is unset.
func (e External) IsZero() bool { return e == External{} }

// Validate returns an *InvalidError, without an Origin, if Envoy would reject the backend.
func (e External) Validate() error {
	field := fmt.Sprintf("external name %q", e.Host)
	if strings.HasPrefix(e.Host, anyHost) {
		return invalid(field, "must not be a wildcard")
	}
	return cmp.Or(within(field, check.Host(e.Host)), within("port", check.Port(e.Port)))
}

// configureDiscovery makes each address of the name an endpoint of m.
func (e External) configureDiscovery(m *clusterv3.Cluster) error {
	if e.OnDemand {
		return configureOnDemand(m)
	}
	host := e.Host
	if _, err := netip.ParseAddr(host); err != nil {
		host += "." // the proxy's search domains must not apply
	}
	config, err := wire.Pack(&dnsv3.DnsCluster{
		DnsLookupFamily: familyv3.DnsLookupFamily_V4_PREFERRED, // pods may not have IPv6 connectivity
		DnsRefreshRate:  durationpb.New(minDNSRefresh), RespectDnsTtl: true, DnsMinRefreshRate: durationpb.New(minDNSRefresh),
	})
	m.ClusterDiscoveryType = &clusterv3.Cluster_ClusterType{ClusterType: &clusterv3.Cluster_CustomClusterType{Name: "envoy.cluster.dns", TypedConfig: config}}
	m.EdsClusterConfig = nil
	m.WaitForWarmOnInit = wrapperspb.Bool(false) // a slow DNS server must not delay the configuration of other routes
	m.LoadAssignment = &endpointv3.ClusterLoadAssignment{
		ClusterName: m.GetName(),
		Endpoints:   []*endpointv3.LocalityLbEndpoints{{LbEndpoints: []*endpointv3.LbEndpoint{Address{IP: host, Port: e.Port}.encode()}}},
	}
	return err
}

// configureOnDemand makes m a dynamic forward proxy, which is the only type of cluster that filters DNS answers.
func configureOnDemand(m *clusterv3.Cluster) error {
	config, err := wire.Pack(&forwardv3.ClusterConfig{
		ClusterImplementationSpecifier: &forwardv3.ClusterConfig_DnsCacheConfig{DnsCacheConfig: &dnscachev3.DnsCacheConfig{
			Name: m.GetName(), DnsLookupFamily: clusterv3.Cluster_V4_PREFERRED,
			ResolvedAddressFilter: &matcherv3.AddressMatcher{Ranges: matcherRanges(guardedRanges())},
		}},
		AllowInsecureClusterOptions: true, // take the TLS server name from the BackendTLSPolicy, not from the request
	})
	m.ClusterDiscoveryType = &clusterv3.Cluster_ClusterType{ClusterType: &clusterv3.Cluster_CustomClusterType{Name: "envoy.clusters.dynamic_forward_proxy", TypedConfig: config}}
	m.EdsClusterConfig, m.LbPolicy = nil, clusterv3.Cluster_CLUSTER_PROVIDED
	return err
}

// ranges encodes constant CIDRs as they are written.
func ranges(cidrs []string) []*corev3.CidrRange {
	var list []netip.Prefix
	for _, cidr := range cidrs {
		list = append(list, netip.MustParsePrefix(cidr).Masked())
	}
	return wire.Ranges(list)
}

func matcherRanges(cidrs []string) (list []*xdscorev3.CidrRange) {
	for _, r := range ranges(cidrs) {
		list = append(list, &xdscorev3.CidrRange{AddressPrefix: r.GetAddressPrefix(), PrefixLen: r.GetPrefixLen()})
	}
	return list
}

// addressGuard returns upstream filters that check the selected address before each attempt connects, so a
// name cannot evade them by changing its answer.
func addressGuard() ([]*hcmv3.HttpFilter, error) {
	var packer wire.Packer
	policy := &rbacconfigv3.Policy{Principals: []*rbacconfigv3.Principal{{Identifier: &rbacconfigv3.Principal_Any{Any: true}}}}
	for _, cidr := range ranges(guardedRanges()) {
		matcher := packer.Extension("envoy.rbac.matchers.upstream_ip_port", &upstreamipv3.UpstreamIpPortMatcher{UpstreamIp: cidr})
		policy.Permissions = append(policy.Permissions, &rbacconfigv3.Permission{Rule: &rbacconfigv3.Permission_Matcher{Matcher: matcher}})
	}
	rules := &rbacconfigv3.RBAC{Action: rbacconfigv3.RBAC_DENY, Policies: map[string]*rbacconfigv3.Policy{"local-address": policy}}
	return []*hcmv3.HttpFilter{
		{Name: "aether.address-guard", ConfigType: &hcmv3.HttpFilter_TypedConfig{TypedConfig: packer.Pack(&rbacv3.RBAC{Rules: rules})}},
		{Name: "envoy.filters.http.upstream_codec", ConfigType: &hcmv3.HttpFilter_TypedConfig{TypedConfig: packer.Pack(&codecv3.UpstreamCodec{})}},
	}, packer.Err()
}
