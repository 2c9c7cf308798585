package capture

import (
	"encoding/binary"
	"slices"

	"github.com/google/nftables/expr"
	"golang.org/x/sys/unix"
)

const (
	loopbackIndex = 1 // in every namespace

	// A concatenated key occupies consecutive 32-bit registers.
	firstWord  = unix.NFT_REG_1 // starts at NFT_REG32_00
	secondWord = unix.NFT_REG32_01
	fifthWord  = unix.NFT_REG32_04

	flagSYN, flagACK = 0x02, 0x10
	flagFIN, flagPSH = 0x01, 0x08
	flagRST          = 0x04
	statusConfirmed  = 1 << 3 // IPS_CONFIRMED
	statusDNAT       = 1 << 5 // IPS_DST_NAT
)

func native32(v uint32) []byte { return binary.NativeEndian.AppendUint32(nil, v) }
func big16(v uint16) []byte    { return binary.BigEndian.AppendUint16(nil, v) }

func networkHeader(offset, length uint32) expr.Any {
	return &expr.Payload{DestRegister: firstWord, Base: expr.PayloadBaseNetworkHeader, Offset: offset, Len: length}
}

func ipv4Source() expr.Any      { return networkHeader(12, 4) }
func ipv6Source() expr.Any      { return networkHeader(8, 16) }
func ipv4Destination() expr.Any { return networkHeader(16, 4) }
func ipv6Destination() expr.Any { return networkHeader(24, 16) }

func destinationPort(register uint32) expr.Any {
	return &expr.Payload{DestRegister: register, Base: expr.PayloadBaseTransportHeader, Offset: 2, Len: 2}
}

func sourcePort(register uint32) expr.Any {
	return &expr.Payload{DestRegister: register, Base: expr.PayloadBaseTransportHeader, Len: 2}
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
	return compareFlags(flagSYN|flagACK, op, flagSYN)
}

// anyFlag matches TCP packets with at least one of the flags.
func anyFlag(flags byte) []expr.Any { return compareFlags(flags, expr.CmpOpNeq, 0) }

func compareFlags(mask byte, op expr.CmpOp, value byte) []expr.Any {
	flags := &expr.Payload{DestRegister: firstWord, Base: expr.PayloadBaseTransportHeader, Offset: 13, Len: 1}
	return append(tcp(), flags, masked([]byte{mask}), &expr.Cmp{Op: op, Register: firstWord, Data: []byte{value}})
}

func portRange(from, to uint16) []expr.Any {
	return []expr.Any{destinationPort(firstWord), &expr.Range{Op: expr.CmpOpEq, Register: firstWord, FromData: big16(from), ToData: big16(to)}}
}

func notRedirected() []expr.Any {
	return maskedIs(&expr.Ct{Key: expr.CtKeySTATUS, Register: firstWord}, native32(statusDNAT), native32(0))
}

func accept() []expr.Any { return []expr.Any{&expr.Verdict{Kind: expr.VerdictAccept}} }
func drop() []expr.Any   { return []expr.Any{&expr.Verdict{Kind: expr.VerdictDrop}} }
func reset() []expr.Any  { return []expr.Any{&expr.Reject{Type: unix.NFT_REJECT_TCP_RST}} }

func redirect(port uint16) []expr.Any {
	return []expr.Any{&expr.Immediate{Register: firstWord, Data: big16(port)}, &expr.Redir{RegisterProtoMin: firstWord}}
}

func setConnectionMark(mark uint32) []expr.Any {
	return []expr.Any{&expr.Immediate{Register: firstWord, Data: native32(mark)}, &expr.Ct{Key: expr.CtKeyMARK, Register: firstWord, SourceRegister: true}}
}

func hasConnectionMark(mark uint32) []expr.Any {
	return is(&expr.Ct{Key: expr.CtKeyMARK, Register: firstWord}, native32(mark))
}

func inDirection(direction byte) []expr.Any {
	return is(&expr.Ct{Key: expr.CtKeyDIRECTION, Register: firstWord}, []byte{direction})
}
