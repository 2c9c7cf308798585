package mesh

import (
	"net/netip"
	"slices"
	"strconv"
	"strings"

	xdscorev3 "github.com/cncf/xds/go/xds/core/v3"
	routev3 "github.com/envoyproxy/go-control-plane/envoy/config/route/v3"
	valuev3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/common/set_filter_state/v3"
	matcherv3 "github.com/envoyproxy/go-control-plane/envoy/type/matcher/v3"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/envoy/wire"
	"aether.io/aether/internal/model/mesh"
)

// The filter state in which routes find the original destination.
const (
	egressAddressKey = "aether.egress.address"
	egressFamilyKey  = "aether.egress.family"
	egressPortKey    = "aether.egress.port"
)

func (p Pod) routeState() []*valuev3.FilterStateValue {
	return []*valuev3.FilterStateValue{
		wire.FilterState(egressAddressKey, "envoy.network.ip", "%DOWNSTREAM_LOCAL_ADDRESS_WITHOUT_PORT%"),
		wire.FilterState(egressFamilyKey, "envoy.string", p.byFamily("0.0.0.0", "::")),
		wire.FilterState(egressPortKey, "envoy.string", "%DOWNSTREAM_LOCAL_PORT%"),
	}
}

func (p Pod) egressScope() string { return egressOther + "/" + p.Sandbox }

// egressRoutes decides on each plaintext request. The CIDRs are for the connections that are older than their rule.
func (p Pod) egressRoutes() *routev3.RouteConfiguration {
	var byAddress, byName []*routev3.Route
	var pooled []mesh.Outside
	for _, to := range p.Egress.Pooled {
		pooled = append(pooled, mesh.Outside{Host: netip.PrefixFrom(to.Addr(), to.Addr().BitLen()).String(), Port: uint32(to.Port())})
	}
	for _, d := range slices.Concat(pooled, p.Egress.Allow) {
		r, isRange := d.Range()
		switch {
		case isRange && r.Addr().Is6() && !p.hasIPv6():
		case isRange:
			byAddress = append(byAddress, allowed(hcm.DefaultRoute(egressCluster), d), allowed(hcm.TunnelRoute(egressCluster), d))
		case !d.ByAddress:
			for _, f := range p.families() {
				r := allowed(hcm.DefaultRoute(f.cluster(p.Namespace)), d)
				r.Match.FilterState = append(r.Match.FilterState, hasState(egressFamilyKey, f.marker))
				byName = append(byName, r)
			}
		}
	}
	others := []*routev3.Route{hcm.DefaultRoute(egressCluster), hcm.TunnelRoute(egressCluster)}
	for _, r := range others {
		r.Name = hcm.Denied
		r.Action = &routev3.Route_DirectResponse{DirectResponse: &routev3.DirectResponseAction{Status: 403}}
	}
	config := hcm.MeshRoutes(p.egressScope(), append(append(byAddress, byName...), others...)...)
	config.RequestHeadersToRemove = append(config.RequestHeadersToRemove, hcm.EgressHostHeader)
	return config
}

// allowed limits a route to a destination.
func allowed(r *routev3.Route, d mesh.Outside) *routev3.Route {
	r.Name = hcm.Allowed
	if d.Port != 0 {
		r.Match.FilterState = append(r.Match.FilterState, hasState(egressPortKey, strconv.Itoa(int(d.Port))))
	}
	if addresses, isRange := d.Range(); isRange {
		cidr := &xdscorev3.CidrRange{AddressPrefix: addresses.Addr().String(), PrefixLen: wrapperspb.UInt32(uint32(addresses.Bits()))}
		r.Match.FilterState = append(r.Match.FilterState, &matcherv3.FilterStateMatcher{
			Key: egressAddressKey, Matcher: &matcherv3.FilterStateMatcher_AddressMatch{AddressMatch: &matcherv3.AddressMatcher{Ranges: []*xdscorev3.CidrRange{cidr}}},
		})
		return r
	}
	name := wire.String(d.Host, false)
	if suffix, wildcard := strings.CutPrefix(d.Host, "*"); wildcard {
		name.MatchPattern = &matcherv3.StringMatcher_Suffix{Suffix: suffix}
	}
	name.IgnoreCase = true
	r.Match.Headers = []*routev3.HeaderMatcher{{Name: hcm.EgressHostHeader, HeaderMatchSpecifier: &routev3.HeaderMatcher_StringMatch{StringMatch: name}}}
	return r
}

func hasState(key, value string) *matcherv3.FilterStateMatcher {
	return &matcherv3.FilterStateMatcher{Key: key, Matcher: &matcherv3.FilterStateMatcher_StringMatch{StringMatch: wire.String(value, false)}}
}
