package podtap

import (
	"slices"

	"github.com/google/nftables/expr"
	"golang.org/x/sys/unix"
)

// dnsReplies returns the conditions of the rules that copy DNS replies in an input chain. They exclude packets that
// the pod has not asked for, and those that it sends to itself.
func dnsReplies() (rules [][]expr.Any) {
	const reply = 1 // IP_CT_DIR_REPLY
	isReply := []expr.Any{&expr.Ct{Key: expr.CtKeyDIRECTION, Register: unix.NFT_REG_1}, compare(expr.CmpOpEq, reply)}
	for _, p := range []byte{protocolUDP, protocolTCP} {
		rules = append(rules, slices.Concat(protocol(p), port(sourcePort, expr.CmpOpEq, dnsPort), metaIsNot(expr.MetaKeyIIF, loopbackIndex), isReply))
	}
	return rules
}
