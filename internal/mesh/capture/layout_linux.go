package capture

import (
	"encoding/binary"
	"net/netip"
	"slices"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"golang.org/x/sys/unix"

	"aether.io/aether/internal/model/mesh"
)

// This file defines the table. docs/reference/mesh-node.md shows it in nft syntax.

func table() *nftables.Table {
	return &nftables.Table{Family: nftables.TableFamilyINet, Name: "aether"}
}

// set returns the definition of a set. Tables outlive the agent, so a set of another type needs another
// name.
func (id setID) set() *nftables.Set {
	// An explicit ID avoids the library's unsynchronized counter.
	s := &nftables.Set{Table: table(), ID: uint32(id) + 1}
	service4 := nftables.MustConcatSetType(nftables.TypeIPAddr, nftables.TypeInetService)
	service6 := nftables.MustConcatSetType(nftables.TypeIP6Addr, nftables.TypeInetService)
	switch id {
	case setHTTP4:
		s.Name, s.KeyType = "http_services", service4
	case setHTTP6:
		s.Name, s.KeyType = "http_services6", service6
	case setTCP4:
		s.Name, s.KeyType = "tcp_services", service4
	case setTCP6:
		s.Name, s.KeyType = "tcp_services6", service6
	case setPods4:
		s.Name, s.KeyType = "pods", nftables.TypeIPAddr
	case setPods6:
		s.Name, s.KeyType = "pods6", nftables.TypeIP6Addr
	case setMTLSPorts6:
		s.Name, s.KeyType = "mtls_ports6", nftables.TypeInetService
	case setProbePorts:
		s.Name, s.KeyType = "probe_ports", nftables.TypeInetService
	case setProbeSources4:
		s.Name, s.KeyType = "probe_sources4", nftables.TypeIPAddr
	default:
		s.Name, s.KeyType = "probe_sources6", nftables.TypeIP6Addr
	}
	return s
}

type chain struct {
	*nftables.Chain
	rules []rule
}

type rule struct {
	comment string // identifies the rule when the table is read
	exprs   []expr.Any
}

func newRule(comment string, parts ...[]expr.Any) rule { return rule{comment, slices.Concat(parts...)} }

func baseChain(name string, kind nftables.ChainType, hook *nftables.ChainHook, priority *nftables.ChainPriority) *nftables.Chain {
	return &nftables.Chain{Table: table(), Name: name, Type: kind, Hooknum: hook, Priority: priority, Policy: new(nftables.ChainPolicyAccept)}
}

func chains(m mode) []chain {
	// A pod that calls its own Service may be its own peer.
	outbound := append(slotRules(m.slot, meta(expr.MetaKeyOIF, native32(loopbackIndex))), outboundRules(m.slot)...)
	return []chain{
		{baseChain("outbound", nftables.ChainTypeNAT, nftables.ChainHookOutput, nftables.ChainPriorityNATDest), outbound},
		{baseChain("inbound", nftables.ChainTypeFilter, nftables.ChainHookInput, nftables.ChainPriorityFilter), inboundRules(m)},
		{baseChain("peers", nftables.ChainTypeNAT, nftables.ChainHookPrerouting, nftables.ChainPriorityNATDest), slotRules(m.slot, nil)},
	}
}

// outboundRules match only SYN packets. Connection tracking may first see a connection that is older
// than the table in mid-stream, and a redirect would reset it.
func outboundRules(slot mesh.Slot) []rule {
	ipv4SYN, ipv6SYN := slices.Concat(family(unix.NFPROTO_IPV4), syn()), slices.Concat(family(unix.NFPROTO_IPV6), syn())
	service4 := []expr.Any{ipv4Destination(), destinationPort(secondWord)}
	service6 := []expr.Any{ipv6Destination(), destinationPort(fifthWord)}
	return []rule{
		newRule("from Envoy", meta(expr.MetaKeyMARK, native32(mesh.SocketMark)), accept()),
		newRule("to the pod itself", meta(expr.MetaKeyOIF, native32(loopbackIndex)), accept()),
		newRule("to HTTP Services", ipv4SYN, in(setHTTP4, service4...), redirect(slot.Port(mesh.HTTPPort))),
		newRule("to TCP Services", ipv4SYN, in(setTCP4, service4...), redirect(slot.Port(mesh.TCPPort))),
		newRule("to enrolled pods", ipv4SYN, in(setPods4, ipv4Destination()), redirect(slot.Port(mesh.PodPort))),
		newRule("to HTTP Services over IPv6", ipv6SYN, in(setHTTP6, service6...), redirect(slot.Port(mesh.HTTPPort))),
		newRule("to TCP Services over IPv6", ipv6SYN, in(setTCP6, service6...), redirect(slot.Port(mesh.TCPPort))),
		newRule("to enrolled pods over IPv6", ipv6SYN, in(setPods6, ipv6Destination()), redirect(slot.Port(mesh.PodPort))),
	}
}

const strictComment = "strict mode"

func inboundRules(m mode) []rule {
	ipv4, ipv6 := family(unix.NFPROTO_IPV4), family(unix.NFPROTO_IPV6)
	// Every packet passes this chain, but only the first of a connection can be refused.
	rules := []rule{newRule("open connections", notSYN(), accept())}
	// The original destination of a direct connection is the listener itself.
	for slot := range mesh.Slots {
		direct := slices.Concat(syn(), portRange(slot.Port(mesh.HTTPPort), slot.Port(mesh.PodPort)), notRedirected(), reset())
		rules = append(rules,
			newRule("direct to Envoy", ipv4, is(ipv4Destination(), []byte{127, 0, 0, 1}), direct),
			newRule("direct to Envoy over IPv6", ipv6, is(ipv6Destination(), netip.IPv6Loopback().AsSlice()), direct),
		)
	}
	if !m.strict {
		return rules
	}
	rules = append(rules, admitSlots()...)
	probePort := slices.Concat(tcp(), in(setProbePorts, destinationPort(firstWord)))
	return append(rules,
		newRule("from the pod itself", meta(expr.MetaKeyIIF, native32(loopbackIndex)), accept()),
		newRule("mutual TLS", ipv4, tcp(), is(destinationPort(firstWord), big16(mesh.InboundPort)), accept()),
		newRule("mutual TLS over IPv6", ipv6, tcp(), in(setMTLSPorts6, destinationPort(firstWord)), accept()),
		newRule("IPv4 probes", ipv4, probePort, in(setProbeSources4, networkHeader(12, 4)), accept()),
		newRule("IPv6 probes", ipv6, probePort, in(setProbeSources6, networkHeader(8, 16)), accept()),
		newRule(strictComment, syn(), reset()),
	)
}

const (
	loopbackIndex = 1 // in every namespace

	// A concatenated key occupies consecutive 32-bit registers.
	firstWord  = unix.NFT_REG_1 // starts at NFT_REG32_00
	secondWord = unix.NFT_REG32_01
	fifthWord  = unix.NFT_REG32_04

	flagSYN, flagACK = 0x02, 0x10
	statusDNAT       = 1 << 5 // IPS_DST_NAT
)

func native32(v uint32) []byte { return binary.NativeEndian.AppendUint32(nil, v) }
func big16(v uint16) []byte    { return binary.BigEndian.AppendUint16(nil, v) }

func networkHeader(offset, length uint32) expr.Any {
	return &expr.Payload{DestRegister: firstWord, Base: expr.PayloadBaseNetworkHeader, Offset: offset, Len: length}
}

func ipv4Destination() expr.Any { return networkHeader(16, 4) }
func ipv6Destination() expr.Any { return networkHeader(24, 16) }

func destinationPort(register uint32) expr.Any {
	return &expr.Payload{DestRegister: register, Base: expr.PayloadBaseTransportHeader, Offset: 2, Len: 2}
}

func is(load expr.Any, value []byte) []expr.Any {
	return []expr.Any{load, &expr.Cmp{Op: expr.CmpOpEq, Register: firstWord, Data: value}}
}

func masked(mask []byte) expr.Any {
	return &expr.Bitwise{SourceRegister: firstWord, DestRegister: firstWord, Len: uint32(len(mask)), Mask: mask, Xor: make([]byte, len(mask))}
}

func maskedIs(load expr.Any, mask, value []byte) []expr.Any {
	return append([]expr.Any{load}, is(masked(mask), value)...)
}

func in(id setID, loads ...expr.Any) []expr.Any {
	s := id.set()
	return append(slices.Clone(loads), &expr.Lookup{SourceRegister: firstWord, SetName: s.Name, SetID: s.ID})
}

func meta(key expr.MetaKey, value []byte) []expr.Any {
	return is(&expr.Meta{Key: key, Register: firstWord}, value)
}

func family(protocol byte) []expr.Any { return meta(expr.MetaKeyNFPROTO, []byte{protocol}) }
func tcp() []expr.Any                 { return meta(expr.MetaKeyL4PROTO, []byte{unix.IPPROTO_TCP}) }

// syn matches the first packet of a TCP connection.
func syn() []expr.Any { return compareToSYN(expr.CmpOpEq) }

// notSYN matches every other TCP packet.
func notSYN() []expr.Any { return compareToSYN(expr.CmpOpNeq) }

func compareToSYN(op expr.CmpOp) []expr.Any {
	flags := &expr.Payload{DestRegister: firstWord, Base: expr.PayloadBaseTransportHeader, Offset: 13, Len: 1}
	return append(tcp(), flags, masked([]byte{flagSYN | flagACK}), &expr.Cmp{Op: op, Register: firstWord, Data: []byte{flagSYN}})
}

func portRange(from, to uint16) []expr.Any {
	return []expr.Any{destinationPort(firstWord), &expr.Range{Op: expr.CmpOpEq, Register: firstWord, FromData: big16(from), ToData: big16(to)}}
}

func notRedirected() []expr.Any {
	return maskedIs(&expr.Ct{Key: expr.CtKeySTATUS, Register: firstWord}, native32(statusDNAT), native32(0))
}

func accept() []expr.Any { return []expr.Any{&expr.Verdict{Kind: expr.VerdictAccept}} }
func reset() []expr.Any  { return []expr.Any{&expr.Reject{Type: unix.NFT_REJECT_TCP_RST}} }

func redirect(port uint16) []expr.Any {
	return []expr.Any{&expr.Immediate{Register: firstWord, Data: big16(port)}, &expr.Redir{RegisterProtoMin: firstWord}}
}
