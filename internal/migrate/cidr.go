package migrate

import (
	"net/netip"
	"slices"
)

// Subtract returns the parts of a range that are outside all the others.
func Subtract(p netip.Prefix, others []netip.Prefix) []netip.Prefix {
	i := slices.IndexFunc(others, p.Overlaps)
	switch {
	case i < 0:
		return []netip.Prefix{p}
	case others[i].Bits() <= p.Bits():
		return nil
	}
	octets := p.Addr().AsSlice()
	octets[p.Bits()/8] |= 0x80 >> (p.Bits() % 8)
	middle, _ := netip.AddrFromSlice(octets)
	return append(Subtract(netip.PrefixFrom(p.Addr(), p.Bits()+1), others), Subtract(netip.PrefixFrom(middle, p.Bits()+1), others)...)
}
