package capture

import (
	"bytes"
	"encoding/binary"
	"net/netip"
	"slices"
)

// key is a set element in network byte order, padded with zeros. The longest is an IPv6 address and a port,
// which takes a whole 32-bit word.
type key [20]byte

func ipv4Key(a netip.Addr) (k key, ok bool) {
	if a = a.Unmap(); !a.Is4() {
		return k, false
	}
	copy(k[:], a.AsSlice())
	return k, true
}

func ipv6Key(a netip.Addr) (k key, ok bool) {
	*(*[16]byte)(k[:]) = a.As16()
	return k, a.Unmap().Is6()
}

func service4Key(a netip.AddrPort) (key, bool) {
	k, ok := ipv4Key(a.Addr())
	binary.BigEndian.PutUint16(k[4:], a.Port())
	return k, ok
}

func service6Key(a netip.AddrPort) (key, bool) {
	k, ok := ipv6Key(a.Addr())
	binary.BigEndian.PutUint16(k[16:], a.Port())
	return k, ok
}

func portKey(port uint16) (k key, ok bool) {
	binary.BigEndian.PutUint16(k[:], port)
	return k, true
}

func port4Key(a netip.AddrPort) (key, bool) {
	k, _ := portKey(a.Port())
	return k, a.Addr().Is4()
}

func port6Key(a netip.AddrPort) (key, bool) {
	k, _ := portKey(a.Port())
	return k, a.Addr().Is6()
}

func (k key) port4() netip.AddrPort { return netip.AddrPortFrom(netip.IPv4Unspecified(), k.port()) }
func (k key) port6() netip.AddrPort { return netip.AddrPortFrom(netip.IPv6Unspecified(), k.port()) }

func (k key) ipv4() netip.Addr { return netip.AddrFrom4([4]byte(k[:])) }
func (k key) ipv6() netip.Addr { return netip.AddrFrom16([16]byte(k[:])) }
func (k key) port() uint16     { return binary.BigEndian.Uint16(k[:]) }

func (k key) service4() netip.AddrPort {
	return netip.AddrPortFrom(k.ipv4(), binary.BigEndian.Uint16(k[4:]))
}

func (k key) service6() netip.AddrPort {
	return netip.AddrPortFrom(k.ipv6(), binary.BigEndian.Uint16(k[16:]))
}

func (k key) compare(other key) int { return bytes.Compare(k[:], other[:]) }

// keys encodes the values that encode accepts, sorted and without duplicates.
func keys[T any](all []T, encode func(T) (key, bool)) []key {
	encoded := make([]key, 0, len(all))
	for _, v := range all {
		if k, ok := encode(v); ok {
			encoded = append(encoded, k)
		}
	}
	slices.SortFunc(encoded, key.compare)
	return slices.Compact(encoded)
}

func values[T any](all []key, decode func(key) T) (decoded []T) {
	for _, k := range all {
		decoded = append(decoded, decode(k))
	}
	return decoded
}

// difference compares two sorted sets.
func difference(have, want []key) (added, removed []key) {
	for len(have) > 0 && len(want) > 0 {
		switch {
		case have[0] == want[0]:
			have, want = have[1:], want[1:]
		case have[0].compare(want[0]) < 0:
			removed, have = append(removed, have[0]), have[1:]
		default:
			added, want = append(added, want[0]), want[1:]
		}
	}
	return append(added, want...), append(removed, have...)
}
