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
func addRules(nft *nftables.Conn, table *nftables.Table, group uint16, outbound bool) {
	chain := func(name string, hook *nftables.ChainHook, priority nftables.ChainPriority) func(...[]expr.Any) {
		c := nft.AddChain(&nftables.Chain{Table: table, Name: name, Type: nftables.ChainTypeFilter, Hooknum: hook, Priority: &priority})
		return func(matches ...[]expr.Any) {
			copyPacket := []expr.Any{&expr.Log{Key: 1 << unix.NFTA_LOG_GROUP, Group: group}, &expr.Verdict{Kind: expr.VerdictAccept}}
			nft.AddRule(&nftables.Rule{Table: table, Chain: c, Exprs: append(slices.Concat(matches...), copyPacket...)})
		}
	}
	var plaintext []expr.Any
	for slot := range mesh.Slots {
		plaintext = append(plaintext, port(destinationPort, expr.CmpOpNeq, slot.Port(mesh.InboundPort))...)
	}
	in := chain("inbound", nftables.ChainHookInput, afterFilter)
	in(syn(), metaIsNot(expr.MetaKeyIIF, loopbackIndex), plaintext)
	if !outbound {
		return
	}
	out := chain("outbound", nftables.ChainHookOutput, beforeNAT)
	out(syn(), metaIsNot(expr.MetaKeyOIF, loopbackIndex), metaIsNot(expr.MetaKeyMARK, mesh.SocketMark))
	for _, reply := range DNSReplies() {
		in(reply)
	}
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
