package capture

import (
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
	case setRefused4:
		s.Name, s.KeyType = "refused_services", service4
	case setRefused6:
		s.Name, s.KeyType = "refused_services6", service6
	case setBalancers4:
		s.Name, s.KeyType = "load_balancers", service4
	case setBalancers6:
		s.Name, s.KeyType = "load_balancers6", service6
	case setNodePorts4:
		s.Name, s.KeyType = "node_ports", nftables.TypeInetService
	case setNodePorts6:
		s.Name, s.KeyType = "node_ports6", nftables.TypeInetService
	case setNodes4:
		s.Name, s.KeyType = "nodes", nftables.TypeIPAddr
	case setNodes6:
		s.Name, s.KeyType = "nodes6", nftables.TypeIP6Addr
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
	port := destinationPort(firstWord)
	return []rule{
		newRule("from Envoy", meta(expr.MetaKeyMARK, native32(mesh.SocketMark)), accept()),
		newRule("to the pod itself", meta(expr.MetaKeyOIF, native32(loopbackIndex)), accept()),
		newRule("to Services without endpoints", ipv4SYN, in(setRefused4, service4...), reset()),
		newRule("to HTTP Services", ipv4SYN, in(setHTTP4, service4...), redirect(slot.Port(mesh.HTTPPort))),
		newRule("to TCP Services", ipv4SYN, in(setTCP4, service4...), redirect(slot.Port(mesh.TCPPort))),
		newRule("to enrolled pods", ipv4SYN, in(setPods4, ipv4Destination()), redirect(slot.Port(mesh.PodPort))),
		newRule("to load balancers", ipv4SYN, in(setBalancers4, service4...), redirect(slot.Port(mesh.TCPPort))),
		newRule("to node ports", ipv4SYN, in(setNodePorts4, port), in(setNodes4, ipv4Destination()), redirect(slot.Port(mesh.NodePort))),
		newRule("to Services without endpoints over IPv6", ipv6SYN, in(setRefused6, service6...), reset()),
		newRule("to HTTP Services over IPv6", ipv6SYN, in(setHTTP6, service6...), redirect(slot.Port(mesh.HTTPPort))),
		newRule("to TCP Services over IPv6", ipv6SYN, in(setTCP6, service6...), redirect(slot.Port(mesh.TCPPort))),
		newRule("to enrolled pods over IPv6", ipv6SYN, in(setPods6, ipv6Destination()), redirect(slot.Port(mesh.PodPort))),
		newRule("to load balancers over IPv6", ipv6SYN, in(setBalancers6, service6...), redirect(slot.Port(mesh.TCPPort))),
		newRule("to node ports over IPv6", ipv6SYN, in(setNodePorts6, port), in(setNodes6, ipv6Destination()), redirect(slot.Port(mesh.NodePort))),
	}
}

const strictComment = "strict mode"

func inboundRules(m mode) []rule {
	ipv4, ipv6 := family(unix.NFPROTO_IPV4), family(unix.NFPROTO_IPV6)
	// Every packet passes this chain, but only the first of a connection can be refused.
	rules := []rule{newRule("open connections", notSYN(), accept())}
	// The original destination of a direct connection is the listener itself.
	for slot := range mesh.Slots {
		direct := slices.Concat(syn(), portRange(slot.Port(mesh.HTTPPort), slot.Port(mesh.NodePort)), notRedirected(), reset())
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
