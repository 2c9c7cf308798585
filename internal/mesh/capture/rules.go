// Package capture manages the nftables table "inet aether" in one pod's network namespace. The table
// redirects new connections to mesh destinations to Envoy's loopback listeners, and in strict mode
// resets new plaintext connections to the pod. No change affects an open connection, except Delete.
//
// It needs Linux, CAP_SYS_ADMIN and CAP_NET_ADMIN.
package capture

import (
	"bytes"
	"encoding/binary"
	"net/netip"
	"slices"

	"aether.io/aether/internal/model/mesh"
)

// Rules is the content of a table. The zero value captures and refuses nothing, but keeps redirected
// connections working.
type Rules struct {
	Destinations Destinations
	// Strict resets new inbound TCP connections, except those to Envoy on mesh.InboundPort, those from
	// the pod itself, and those from ProbeSources to ProbePorts.
	Strict bool
	// IPv6 means that Envoy also listens on IPv6. Otherwise mesh.InboundPort could belong to the
	// application on that family.
	IPv6 bool
	// ProbeSources are the node's addresses and the pod's default gateways.
	ProbeSources []netip.Addr
	ProbePorts   []uint16
	// Slot selects the Envoy that receives new connections, both captured ones and those to mesh.InboundPort.
	Slot mesh.Slot
}

// Destinations are the addresses to capture. The value is immutable, so build it once and share it
// between all tables. The zero value is empty.
type Destinations struct{ http4, http6, tcp4, tcp6, pods4, pods6 []key }

// NewDestinations returns the destinations for the listeners on mesh.HTTPPort, mesh.TCPPort and
// mesh.PodPort. If an address is in several lists, the first applies.
func NewDestinations(http, tcp []netip.AddrPort, pods []netip.Addr) Destinations {
	return Destinations{
		http4: keys(http, service4Key), tcp4: keys(tcp, service4Key), pods4: keys(pods, ipv4Key),
		http6: keys(http, service6Key), tcp6: keys(tcp, service6Key), pods6: keys(pods, ipv6Key),
	}
}

// HTTP returns the HTTP Service ports, sorted.
func (d Destinations) HTTP() []netip.AddrPort {
	return append(values(d.http4, key.service4), values(d.http6, key.service6)...)
}

// TCP returns the other Service ports, sorted.
func (d Destinations) TCP() []netip.AddrPort {
	return append(values(d.tcp4, key.service4), values(d.tcp6, key.service6)...)
}

// Pods returns the pod addresses, sorted.
func (d Destinations) Pods() []netip.Addr {
	return append(values(d.pods4, key.ipv4), values(d.pods6, key.ipv6)...)
}

// setID identifies one of the table's sets.
type setID int

const (
	setProbePorts setID = iota
	setProbeSources4
	setProbeSources6
	setMTLSPorts6
	setHTTP4
	setHTTP6
	setTCP4
	setTCP6
	setPods4
	setPods6
	setCount
)

// content is Rules in the kernel's encoding. Each set is sorted.
type content struct {
	sets [setCount][]key
	mode
}

// mode determines the rules of the chains.
type mode struct {
	strict bool
	slot   mesh.Slot
}

func (r Rules) content() content {
	var mtlsPorts6 []uint16
	if r.IPv6 {
		mtlsPorts6 = []uint16{mesh.InboundPort}
	}
	return content{mode: mode{strict: r.Strict, slot: r.Slot}, sets: [setCount][]key{
		setHTTP4:         r.Destinations.http4,
		setHTTP6:         r.Destinations.http6,
		setTCP4:          r.Destinations.tcp4,
		setTCP6:          r.Destinations.tcp6,
		setPods4:         r.Destinations.pods4,
		setPods6:         r.Destinations.pods6,
		setMTLSPorts6:    keys(mtlsPorts6, portKey),
		setProbePorts:    keys(r.ProbePorts, portKey),
		setProbeSources4: keys(r.ProbeSources, ipv4Key),
		setProbeSources6: keys(r.ProbeSources, ipv6Key),
	}}
}

func (c content) rules() Rules {
	return Rules{
		Destinations: Destinations{
			http4: c.sets[setHTTP4], tcp4: c.sets[setTCP4], pods4: c.sets[setPods4],
			http6: c.sets[setHTTP6], tcp6: c.sets[setTCP6], pods6: c.sets[setPods6],
		},
		IPv6:         len(c.sets[setMTLSPorts6]) > 0,
		Strict:       c.strict,
		Slot:         c.slot,
		ProbeSources: append(values(c.sets[setProbeSources4], key.ipv4), values(c.sets[setProbeSources6], key.ipv6)...),
		ProbePorts:   values(c.sets[setProbePorts], key.port),
	}
}

func (c content) equal(other content) bool {
	return c.mode == other.mode && slices.EqualFunc(c.sets[:], other.sets[:], slices.Equal)
}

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
