package capture

import (
	"fmt"

	"github.com/google/nftables/expr"
	"golang.org/x/sys/unix"

	"aether.io/aether/internal/model/mesh"
)

func slotComment(slot mesh.Slot) string { return fmt.Sprintf("mutual TLS to slot %d", slot) }

// note records the setting that a rule's comment indicates.
func (m *mode) note(comment string) {
	m.strict = m.strict || comment == strictComment
	m.shared = m.shared || comment == sharedComment
	m.observed = m.observed || comment == observedComment
	switch comment {
	case allPodsComment:
		m.allPods = true
	case outsideServicesComment:
		m.outsideServices = true
	case directComment:
		m.direct = true
	case egressCapturedComment:
		m.egress = EgressCaptured
	case egressRefusedComment:
		m.egress = EgressRefused
	}
	for slot := range mesh.Slots {
		if comment == slotComment(slot) {
			m.slot = slot
		}
	}
}

// slotRules redirect new connections to mesh.InboundPort that satisfy match. Slot 0 listens on that port
// itself. Connection tracking keeps open connections with the Envoy that accepted them.
func slotRules(slot mesh.Slot, match []expr.Any) []rule {
	if slot == 0 {
		return nil
	}
	port, toSlot := destinationPort(firstWord), redirect(slot.Port(mesh.InboundPort))
	return []rule{
		newRule(slotComment(slot), match, family(unix.NFPROTO_IPV4), syn(), is(port, big16(mesh.InboundPort)), toSlot),
		newRule(slotComment(slot), match, family(unix.NFPROTO_IPV6), syn(), in(setMTLSPorts6, port), toSlot),
	}
}

// admitSlots exempts the connections that slotRules redirected from strict mode. It covers all slots,
// because a handshake may have started before the slot changed. Direct connections to these ports are
// not exempt, because the application could listen on an unused one.
func admitSlots() []rule {
	redirected := maskedIs(&expr.Ct{Key: expr.CtKeySTATUS, Register: firstWord}, native32(statusDNAT), native32(statusDNAT))
	var rules []rule
	for slot := mesh.Slot(1); slot < mesh.Slots; slot++ {
		rules = append(rules, newRule("redirected mutual TLS", tcp(), is(destinationPort(firstWord), big16(slot.Port(mesh.InboundPort))), redirected, accept()))
	}
	return rules
}
