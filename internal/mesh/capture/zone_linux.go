package capture

import (
	"encoding/binary"
	"net/netip"
	"slices"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"

	"aether.io/aether/internal/model/mesh"
)

// Envoy may choose the source port of a plaintext connection from the same caller. Its connections therefore
// have their own tracking zone, in the original direction only. The kernel then sees a second connection whose
// replies would clash with those of the first, and changes its source port.

func zoneChain() *nftables.Chain {
	ch := baseChain("zone", nftables.ChainTypeFilter, nftables.ChainHookOutput, nftables.ChainPriorityRaw)
	ch.Table = returnTable()
	return ch
}

// zoneConditions selects Envoy's connections to the application from another pod's address. Those from the pod's
// own address need no return path, and those of 0.2.0 would break if they changed their zone.
func zoneConditions(own []netip.Addr) (rules [][]expr.Any) {
	for _, protocol := range []byte{unix.NFPROTO_IPV4, unix.NFPROTO_IPV6} {
		match := slices.Concat(meta(expr.MetaKeyMARK, native32(mesh.SocketMark)), meta(expr.MetaKeyOIF, native32(loopbackIndex)), family(protocol))
		source := networkHeader(8, 16)
		if protocol == unix.NFPROTO_IPV4 {
			source = networkHeader(12, 4)
		}
		for _, ip := range own {
			if ip.Is4() == (protocol == unix.NFPROTO_IPV4) {
				match = append(match, source, &expr.Cmp{Op: expr.CmpOpNeq, Register: firstWord, Data: ip.AsSlice()})
			}
		}
		rules = append(rules, append(match, &expr.Immediate{Register: firstWord, Data: binary.NativeEndian.AppendUint16(nil, returnMark)}))
	}
	return rules
}

// writeZoneRules replaces the rules of the chain in one transaction. It encodes them itself, because the
// nftables library can neither write nor read a zone's direction.
func (c *conn) writeZoneRules(own []netip.Addr) error {
	const nftablesMessage = unix.NFNL_SUBSYS_NFTABLES << 8
	batch := func(kind netlink.HeaderType) netlink.Message {
		return netlink.Message{Header: netlink.Header{Type: kind, Flags: netlink.Request}, Data: []byte{unix.AF_UNSPEC, 0, 0, unix.NFNL_SUBSYS_NFTABLES}}
	}
	messages := []netlink.Message{batch(unix.NFNL_MSG_BATCH_BEGIN)}
	for _, conditions := range slices.Concat([][]expr.Any{nil}, zoneConditions(own)) { // nil deletes all rules
		header, e := netlink.Header{Type: nftablesMessage | unix.NFT_MSG_DELRULE, Flags: netlink.Request | netlink.Acknowledge}, netlink.NewAttributeEncoder()
		e.ByteOrder = binary.BigEndian
		e.String(unix.NFTA_RULE_TABLE, returnTable().Name)
		e.String(unix.NFTA_RULE_CHAIN, zoneChain().Name)
		if conditions != nil {
			header.Type, header.Flags = nftablesMessage|unix.NFT_MSG_NEWRULE, header.Flags|netlink.Create|netlink.Append
			e.Nested(unix.NFTA_RULE_EXPRESSIONS, func(e *netlink.AttributeEncoder) error { return encodeZoneRule(e, conditions) })
		}
		attributes, err := e.Encode()
		if err != nil {
			return err
		}
		messages = append(messages, netlink.Message{Header: header, Data: append([]byte{unix.NFPROTO_INET, 0, 0, 0}, attributes...)})
	}
	if _, err := c.socket.SendMessages(append(messages, batch(unix.NFNL_MSG_BATCH_END))); err != nil {
		return err
	}
	c.generation++
	for range messages[1:] {
		if _, err := c.socket.Receive(); err != nil {
			return err
		}
	}
	return nil
}

// encodeZoneRule encodes the conditions, followed by "ct original zone set" with the value in firstWord.
func encodeZoneRule(list *netlink.AttributeEncoder, conditions []expr.Any) error {
	for _, condition := range conditions {
		data, err := expr.Marshal(unix.NFPROTO_INET, condition)
		if err != nil {
			return err
		}
		list.Bytes(unix.NLA_F_NESTED|unix.NFTA_LIST_ELEM, data)
	}
	list.Nested(unix.NFTA_LIST_ELEM, func(e *netlink.AttributeEncoder) error {
		e.String(unix.NFTA_EXPR_NAME, "ct")
		e.Nested(unix.NFTA_EXPR_DATA, func(e *netlink.AttributeEncoder) error {
			e.Uint32(unix.NFTA_CT_KEY, unix.NFT_CT_ZONE)
			e.Uint32(unix.NFTA_CT_SREG, firstWord)
			e.Uint8(unix.NFTA_CT_DIRECTION, directionOriginal)
			return nil
		})
		return nil
	})
	return nil
}
