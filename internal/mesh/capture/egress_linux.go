package capture

import (
	"net/netip"
	"slices"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"golang.org/x/sys/unix"

	"aether.io/aether/internal/model/mesh"
)

// The comments that identify the values of Egress.
const egressCapturedComment, egressRefusedComment = "to outside destinations", "to outside destinations without Envoy"

// directComment identifies the rule of Rules.Direct.
const directComment = "to allowed addresses"

const dnsPort = 53

// unansweredMark is the connection mark of a captured outside connection on which Envoy has sent nothing yet.
const unansweredMark = returnMark + 1

// egressRules follow all other outbound rules, and so see only the connections that the mesh does not capture.
func egressRules(want content) []rule {
	if want.egress == EgressOpen {
		return nil
	}
	ipv4, ipv6 := family(unix.NFPROTO_IPV4), family(unix.NFPROTO_IPV6)
	toPort := func(port uint16) []expr.Any { return slices.Concat(syn(), is(destinationPort(firstWord), big16(port))) }
	linkLocal4 := maskedIs(ipv4Destination(), []byte{255, 255, 0, 0}, []byte{169, 254, 0, 0})
	linkLocal6 := maskedIs(ipv6Destination(), netip.MustParseAddr("ffc0::").AsSlice(), netip.MustParseAddr("fe80::").AsSlice())
	rules := append(clusterRules(want),
		newRule("to the node's DNS cache", ipv4, toPort(dnsPort), linkLocal4, accept()),
		newRule("to the node's DNS cache over IPv6", ipv6, toPort(dnsPort), linkLocal6, accept()),
	)
	if want.egress == EgressRefused {
		return append(rules, newRule(egressRefusedComment, syn(), reset()))
	}
	if want.direct {
		rules = append(rules, newRule(directComment, hasConnectionMark(directMark), accept()))
	}
	for _, port := range mesh.WebPorts() {
		rules = append(rules, newRule("to outside web servers", toPort(port), setConnectionMark(unansweredMark), redirect(want.slot.Port(mesh.EgressWebPort))))
	}
	return append(rules, newRule(egressCapturedComment, syn(), setConnectionMark(unansweredMark), redirect(want.slot.Port(mesh.EgressPort))))
}

func outsideChain() *nftables.Chain {
	return baseChain("outside", nftables.ChainTypeFilter, nftables.ChainHookOutput, nftables.ChainPriorityRef(outsidePriority))
}

// outsideChains returns the chain that selects the connections for the Direct table, if the pod needs it. It has the
// conditions of the outbound rules that precede the rule for outside destinations.
func outsideChains(want content) []chain {
	if !want.direct {
		return nil
	}
	confirmed := maskedIs(&expr.Ct{Key: expr.CtKeySTATUS, Register: firstWord}, native32(statusConfirmed), native32(statusConfirmed))
	rules := []rule{newRule("open connections", confirmed, accept())}
	for _, r := range outboundRules(want) {
		if r.comment == directComment {
			break
		}
		rules = append(rules, r.accepting())
	}
	return []chain{{outsideChain(), append(rules, newRule("for the egress table", syn(), setConnectionMark(outsideMark)))}}
}

// accepting returns the rule with accept in place of a redirect or a reset.
func (r rule) accepting() rule {
	switch n := len(r.exprs); r.exprs[n-1].(type) {
	case *expr.Redir:
		return newRule(r.comment, r.exprs[:n-len(redirect(0))], accept())
	case *expr.Reject:
		return newRule(r.comment, r.exprs[:n-1], accept())
	}
	return r
}

// changeOutsideChain queues the creation or the deletion of the chain.
func (c *conn) changeOutsideChain(have, want mode) {
	if want.direct {
		c.nft.AddChain(outsideChain())
	} else if have.direct {
		c.nft.DelChain(outsideChain())
	}
}

// earlyCloseRules drop the first FIN of a client that closes before Envoy has answered. Envoy discards a connection
// and its data if the FIN arrives before it has inspected the first bytes. TCP repeats the FIN after about 200 ms.
func earlyCloseRules(egress Egress) []rule {
	if egress != EgressCaptured {
		return nil
	}
	unanswered := func(direction, flags byte) []expr.Any {
		return slices.Concat(hasConnectionMark(unansweredMark), inDirection(direction), anyFlag(flags))
	}
	return []rule{
		newRule("first answer from outside", unanswered(directionReply, flagPSH|flagFIN), setConnectionMark(0)),
		newRule("early close to outside", unanswered(directionOriginal, flagFIN), setConnectionMark(0), drop()),
	}
}
