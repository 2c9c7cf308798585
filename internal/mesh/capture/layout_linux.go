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
	case setCluster4:
		s.Name, s.KeyType = "cluster", nftables.TypeIPAddr
	case setCluster6:
		s.Name, s.KeyType = "cluster6", nftables.TypeIP6Addr
	case setOutsideServices4:
		s.Name, s.KeyType = "outside_services", service4
	case setOutsideServices6:
		s.Name, s.KeyType = "outside_services6", service6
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

func chains(want content) []chain {
	m := want.mode
	// A pod that calls its own Service may be its own peer.
	outbound := append(slotRules(m.slot, meta(expr.MetaKeyOIF, native32(loopbackIndex))), outboundRules(want)...)
	return append([]chain{
		{baseChain("outbound", nftables.ChainTypeNAT, nftables.ChainHookOutput, nftables.ChainPriorityNATDest), outbound},
		{baseChain("inbound", nftables.ChainTypeFilter, nftables.ChainHookInput, nftables.ChainPriorityFilter), inboundRules(m, want.plaintext)},
		{baseChain("peers", nftables.ChainTypeNAT, nftables.ChainHookPrerouting, nftables.ChainPriorityNATDest), slotRules(m.slot, nil)},
	}, outsideChains(want)...)
}

// outboundRules match only SYN packets. Connection tracking may first see a connection that is older
// than the table in mid-stream, and a redirect would reset it.
func outboundRules(want content) []rule {
	return slices.Concat([]rule{
		newRule("from Envoy", meta(expr.MetaKeyMARK, native32(mesh.SocketMark)), accept()),
		newRule("to the pod itself", meta(expr.MetaKeyOIF, native32(loopbackIndex)), accept()),
	}, captureRules(want, false), captureRules(want, true), egressRules(want))
}

// The comments of the rules that exist only with shared sets.
const sharedComment, observedComment = "to Services that have just become HTTP", "to observed Services"

// captureRules returns the rules for one IP family.
func captureRules(want content, ipv6 bool) []rule {
	first, suffix, shift := slices.Concat(family(unix.NFPROTO_IPV4), syn()), "", setID(0)
	address, service := ipv4Destination(), []expr.Any{ipv4Destination(), destinationPort(secondWord)}
	if ipv6 { // each IPv6 set follows its IPv4 counterpart
		first, suffix, shift = slices.Concat(family(unix.NFPROTO_IPV6), syn()), " over IPv6", 1
		address, service = ipv6Destination(), []expr.Any{ipv6Destination(), destinationPort(fifthWord)}
	}
	to := func(id setID, loads ...expr.Any) []expr.Any {
		if want.shared {
			return want.lookup.match(id + shift)
		}
		return in(id+shift, loads...)
	}
	var rules []rule
	add := func(comment string, match, action []expr.Any) {
		rules = append(rules, newRule(comment+suffix, first, match, action))
	}
	envoy := func(port uint16) []expr.Any { return redirect(want.slot.Port(port)) }
	add("to Services without endpoints", to(setRefused4, service...), reset())
	add("to HTTP Services", to(setHTTP4, service...), envoy(mesh.HTTPPort))
	if want.observed {
		add(observedComment, to(setObserved4), envoy(mesh.HTTPPort))
	}
	add("to TCP Services", to(setTCP4, service...), envoy(mesh.TCPPort))
	if want.shared { // a Service can move from the TCP set to the HTTP set between the two lookups above
		add(sharedComment, to(setHTTP4), envoy(mesh.HTTPPort))
	}
	add("to enrolled pods", to(setPods4, address), envoy(mesh.PodPort))
	add("to load balancers", to(setBalancers4, service...), envoy(mesh.TCPPort))
	add("to node ports", slices.Concat(to(setNodePorts4, destinationPort(firstWord)), to(setNodes4, address)), envoy(mesh.NodePort))
	return rules
}

const strictComment = "strict mode"

func inboundRules(m mode, plaintext mesh.Plaintext) []rule {
	ipv4, ipv6 := family(unix.NFPROTO_IPV4), family(unix.NFPROTO_IPV6)
	// Every packet passes this chain, but only the first of a connection can be refused.
	rules := append(earlyCloseRules(m.egress), newRule("open connections", notSYN(), accept()))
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
	rules = append(rules,
		newRule("from the pod itself", meta(expr.MetaKeyIIF, native32(loopbackIndex)), accept()),
		newRule("mutual TLS", ipv4, tcp(), is(destinationPort(firstWord), big16(mesh.InboundPort)), accept()),
		newRule("mutual TLS over IPv6", ipv6, tcp(), in(setMTLSPorts6, destinationPort(firstWord)), accept()),
		newRule("IPv4 probes", ipv4, probePort, notRelayed(ttl4), in(setProbeSources4, ipv4Source()), accept()),
		newRule("IPv6 probes", ipv6, probePort, notRelayed(ttl6), in(setProbeSources6, ipv6Source()), accept()),
	)
	return slices.Concat(rules, plaintextRules(plaintext), countRules(), []rule{newRule(strictComment, syn(), reset())})
}
