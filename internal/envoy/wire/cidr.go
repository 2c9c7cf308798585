package wire

import (
	"net/netip"
	"slices"

	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	"google.golang.org/protobuf/types/known/wrapperspb"
)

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

// Prefixes parses validated CIDRs, and drops duplicates.
func Prefixes(cidrs []string) []netip.Prefix {
	var list []netip.Prefix
	for _, cidr := range cidrs {
		p, err := ParseRange(cidr)
		if err == nil && !slices.Contains(list, p) {
			list = append(list, p)
		}
	}
	return list
}

// WithMapped adds the IPv4-mapped form of each IPv4 range, which a dual-stack proxy may write to a header.
func WithMapped(prefixes []netip.Prefix) []netip.Prefix {
	var list []netip.Prefix
	for _, p := range prefixes {
		if list = append(list, p); p.Addr().Is4() {
			list = append(list, netip.PrefixFrom(netip.AddrFrom16(p.Addr().As16()), mappedBits+p.Bits()))
		}
	}
	return list
}

// Ranges encodes address ranges.
func Ranges(prefixes []netip.Prefix) []*corev3.CidrRange {
	var list []*corev3.CidrRange
	for _, p := range prefixes {
		list = append(list, &corev3.CidrRange{AddressPrefix: p.Addr().String(), PrefixLen: wrapperspb.UInt32(uint32(p.Bits()))})
	}
	return list
}
