package podtap

import (
	"encoding/binary"
	"slices"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"golang.org/x/sys/unix"

	"aether.io/aether/internal/model/mesh"
)

const (
	loopbackIndex               = 1
	sourcePort, destinationPort = 0, 2 // offsets in the transport header

	// The chains see a connection after strict mode has admitted it, and before the pod's rules redirect it.
	afterFilter, beforeNAT = 10, -110
)

// addRules queues the chains. Their only verdict ends the chain, which leaves the packet to the other tables.
func addRules(nft *nftables.Conn, table *nftables.Table, group uint16, c Config) {
	chain := func(name string, hook *nftables.ChainHook, priority nftables.ChainPriority) func(uint32, ...[]expr.Any) {
		ch := nft.AddChain(&nftables.Chain{Table: table, Name: name, Type: nftables.ChainTypeFilter, Hooknum: hook, Priority: &priority})
		return func(bytes uint32, rules ...[]expr.Any) {
			copyPacket := &expr.Log{Key: 1<<unix.NFTA_LOG_GROUP | 1<<unix.NFTA_LOG_SNAPLEN, Group: group, Snaplen: bytes}
			for _, match := range rules {
				nft.AddRule(&nftables.Rule{Table: table, Chain: ch, Exprs: append(match, copyPacket, &expr.Verdict{Kind: expr.VerdictAccept})})
			}
		}
	}
	in := chain("inbound", nftables.ChainHookInput, afterFilter)
	if c.Inbound != nil {
		plaintext := slices.Concat(syn(), metaIsNot(expr.MetaKeyIIF, loopbackIndex))
		for slot := range mesh.Slots {
			plaintext = append(plaintext, port(destinationPort, expr.CmpOpNeq, slot.Port(mesh.InboundPort))...)
		}
		in(shortPacket, plaintext)
	}
	if c.Outbound == nil {
		return
	}
	client, server := openingRules()
	out := chain("outbound", nftables.ChainHookOutput, beforeNAT)
	out(shortPacket+maxOpeningBytes, client...)
	in(copyBytes, dnsReplies()...)
	in(shortPacket, server...)
}

func compare(op expr.CmpOp, value ...byte) expr.Any {
	return &expr.Cmp{Op: op, Register: unix.NFT_REG_1, Data: value}
}

func transport(offset, length uint32) expr.Any {
	return &expr.Payload{DestRegister: unix.NFT_REG_1, Base: expr.PayloadBaseTransportHeader, Offset: offset, Len: length}
}

func metaIsNot(key expr.MetaKey, value uint32) []expr.Any {
	return []expr.Any{&expr.Meta{Key: key, Register: unix.NFT_REG_1}, compare(expr.CmpOpNeq, binary.NativeEndian.AppendUint32(nil, value)...)}
}

func protocol(p byte) []expr.Any {
	return []expr.Any{&expr.Meta{Key: expr.MetaKeyL4PROTO, Register: unix.NFT_REG_1}, compare(expr.CmpOpEq, p)}
}

func port(offset uint32, op expr.CmpOp, value uint16) []expr.Any {
	return []expr.Any{transport(offset, 2), compare(op, binary.BigEndian.AppendUint16(nil, value)...)}
}

// syn matches the first packet of a TCP connection.
func syn() []expr.Any {
	mask := &expr.Bitwise{SourceRegister: unix.NFT_REG_1, DestRegister: unix.NFT_REG_1, Len: 1, Mask: []byte{flagSYN | flagACK}, Xor: []byte{0}}
	return append(protocol(protocolTCP), transport(13, 1), mask, compare(expr.CmpOpEq, flagSYN))
}
