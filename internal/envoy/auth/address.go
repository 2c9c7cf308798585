package auth

import (
	"net/netip"

	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	rbacconfigv3 "github.com/envoyproxy/go-control-plane/envoy/config/rbac/v3"
	rbacv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/rbac/v3"
	"google.golang.org/protobuf/types/known/wrapperspb"
)

// addressFilter responds with 403 unless the client's address is allowed and not denied. The address is
// the one that the connection manager derives from trusted proxies.
func addressFilter(allow, deny []netip.Prefix) *rbacv3.RBAC {
	var conditions []*rbacconfigv3.Principal
	if len(allow) > 0 {
		conditions = append(conditions, inRanges(allow))
	}
	if len(deny) > 0 {
		conditions = append(conditions, &rbacconfigv3.Principal{Identifier: &rbacconfigv3.Principal_NotId{NotId: inRanges(deny)}})
	}
	return requireAll("client-ip", conditions)
}

// inRanges matches the clients in any of the ranges. It includes the IPv4-mapped form of each IPv4 range,
// which a dual-stack proxy in front may write to X-Forwarded-For.
func inRanges(ranges []netip.Prefix) *rbacconfigv3.Principal {
	var list []*rbacconfigv3.Principal
	add := func(address netip.Addr, bits int) {
		list = append(list, &rbacconfigv3.Principal{Identifier: &rbacconfigv3.Principal_RemoteIp{
			RemoteIp: &corev3.CidrRange{AddressPrefix: address.String(), PrefixLen: wrapperspb.UInt32(uint32(bits))},
		}})
	}
	for _, r := range ranges {
		add(r.Addr(), r.Bits())
		if r.Addr().Is4() {
			add(netip.AddrFrom16(r.Addr().As16()), mappedBits+r.Bits())
		}
	}
	return anyOf(list)
}

// mappedBits is the length of the prefix of IPv4-mapped addresses, ::ffff:0:0/96.
const mappedBits = 96

// ParseRange parses a CIDR. It clears the host bits, and converts an IPv4-mapped range to IPv4.
func ParseRange(cidr string) (netip.Prefix, error) {
	r, err := netip.ParsePrefix(cidr)
	if err == nil && r.Addr().Is4In6() && r.Bits() >= mappedBits {
		r = netip.PrefixFrom(r.Addr().Unmap(), r.Bits()-mappedBits)
	}
	return r.Masked(), err
}

func anyOf(list []*rbacconfigv3.Principal) *rbacconfigv3.Principal {
	return &rbacconfigv3.Principal{Identifier: &rbacconfigv3.Principal_OrIds{OrIds: &rbacconfigv3.Principal_Set{Ids: list}}}
}

// requireAll returns a filter that responds with 403 unless a request meets all conditions.
func requireAll(name string, conditions []*rbacconfigv3.Principal) *rbacv3.RBAC {
	return &rbacv3.RBAC{Rules: &rbacconfigv3.RBAC{
		Action: rbacconfigv3.RBAC_ALLOW,
		Policies: map[string]*rbacconfigv3.Policy{name: {
			Permissions: []*rbacconfigv3.Permission{{Rule: &rbacconfigv3.Permission_Any{Any: true}}},
			Principals:  []*rbacconfigv3.Principal{{Identifier: &rbacconfigv3.Principal_AndIds{AndIds: &rbacconfigv3.Principal_Set{Ids: conditions}}}},
		}},
	}}
}
