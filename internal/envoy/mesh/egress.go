package mesh

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	matchv3 "github.com/cncf/xds/go/xds/type/matcher/v3"
	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	listenerv3 "github.com/envoyproxy/go-control-plane/envoy/config/listener/v3"
	valuev3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/common/set_filter_state/v3"
	httpinspectorv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/listener/http_inspector/v3"
	tlsinspectorv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/listener/tls_inspector/v3"
	sniv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/network/sni_dynamic_forward_proxy/v3"
	inputv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/matching/common_inputs/network/v3"
	typev3 "github.com/envoyproxy/go-control-plane/envoy/type/v3"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/envoy/wire"
	"aether.io/aether/internal/model/mesh"
)

// A pod with enforced EgressPolicies has two more listeners, which differ in how long they wait for the client's first
// bytes. Each destination has its own filter chains. A change of policies
// therefore changes the matcher, and ends only the connections of a removed destination (ADR 0081).

// The roles of those listeners.
const (
	egressWeb   = "egress_web"
	egressOther = "egress"
)

const (
	// webWait lets a slow client, such as a JVM that has just started, send its first bytes to a web port.
	webWait = 15 * time.Second
	// otherWait delays each connection whose server speaks first, unless it is to one of mesh.AddressPorts.
	otherWait = 500 * time.Millisecond

	// firstPeek is the initial size of the inspectors' buffer, in bytes. It is below the HTTP inspector's own 8 KiB, or
	// Envoy would not grow the buffer for a long URL.
	firstPeek = 4 << 10

	dynamicPortKey = "envoy.upstream.dynamic_port"
)

func (p Pod) egressRoles() []string {
	if p.Egress == nil {
		return nil
	}
	return []string{egressOther, egressWeb}
}

// egressListener builds one of the two listeners.
type egressListener struct {
	Pod
	b    *builder
	role string
}

func (p Pod) egress(b *builder, role string) *listenerv3.Listener {
	e, port, wait := egressListener{p, b, role}, uint32(mesh.EgressWebPort), webWait
	inspectors := []*listenerv3.ListenerFilter{
		b.listenerFilter(tlsInspectorFilter, &tlsinspectorv3.TlsInspector{InitialReadBufferSize: wrapperspb.UInt32(firstPeek)}),
		b.listenerFilter("envoy.filters.listener.http_inspector", &httpinspectorv3.HttpInspector{}),
	}
	if role == egressOther {
		port, wait = mesh.EgressPort, otherWait
		for _, f := range inspectors {
			f.FilterDisabled = toPorts(mesh.AddressPorts())
		}
	}
	l := p.listener(role, port)
	l.TrafficDirection = corev3.TrafficDirection_OUTBOUND
	l.ListenerFilters = append([]*listenerv3.ListenerFilter{b.originalDestination()}, inspectors...)
	l.ListenerFiltersTimeout, l.ContinueOnListenerFiltersTimeout = durationpb.New(wait), true
	l.FilterChains, l.FilterChainMatcher = e.chains(), e.selectChain()
	return l
}

func toPorts(ports []uint16) *listenerv3.ListenerFilterChainMatchPredicate {
	set := &listenerv3.ListenerFilterChainMatchPredicate_MatchSet{}
	for _, port := range ports {
		set.Rules = append(set.Rules, &listenerv3.ListenerFilterChainMatchPredicate{
			Rule: &listenerv3.ListenerFilterChainMatchPredicate_DestinationPortRange{DestinationPortRange: &typev3.Int32Range{Start: int32(port), End: int32(port) + 1}},
		})
	}
	return &listenerv3.ListenerFilterChainMatchPredicate{Rule: &listenerv3.ListenerFilterChainMatchPredicate_OrMatch{OrMatch: set}}
}

// served returns the destinations whose connections arrive at the listener.
func (e egressListener) served(list []mesh.Outside) []mesh.Outside {
	return slices.DeleteFunc(slices.Clone(list), func(d mesh.Outside) bool {
		return d.ByAddress || d.Port != 0 && mesh.IsWebPort(d.Port) != (e.role == egressWeb)
	})
}

// addressChain names the chain that dials the original address for a destination, and the gate of all its chains.
func addressChain(d mesh.Outside) string { return fmt.Sprintf("egress/%s/%d", d.Host, d.Port) }

// nameChain names the chain that dials the SNI.
func nameChain(d mesh.Outside, f family) string { return addressChain(d) + "/" + f.name }

func (e egressListener) side(decision string) hcm.Pod {
	side := e.Pod.side(false)
	side.Egress, side.Scope, side.Decision, side.Audited = true, e.egressScope(), decision, decision == ""
	return side
}

// stream returns a chain that passes the bytes of a connection to a cluster. The decision is empty for [Egress.Audits].
func (e egressListener) stream(name, decision, cluster string, state []*valuev3.FilterStateValue, filters ...*listenerv3.Filter) *listenerv3.FilterChain {
	proxy := e.b.Filter(tcpProxyFilter, tcpProxy(e.b, e.side(decision), egressOther, cluster))
	return &listenerv3.FilterChain{Name: name, Filters: slices.Concat([]*listenerv3.Filter{e.setState(e.b, state...)}, filters, []*listenerv3.Filter{proxy})}
}

func dialOriginalPort() *valuev3.FilterStateValue {
	return wire.FilterState(dynamicPortKey, "", "%DOWNSTREAM_LOCAL_PORT%")
}

func (e egressListener) chains() []*listenerv3.FilterChain {
	manager, err := e.side(hcm.Allowed).EgressFilter()
	e.b.Check(err)
	chains := []*listenerv3.FilterChain{
		{Name: httpChain, Filters: []*listenerv3.Filter{e.setState(e.b, append(e.routeState(), dialOriginalPort())...), manager}},
		e.stream(deniedChain, hcm.Denied, noCluster, hcm.EgressState("")),
	}
	if len(e.Egress.Audits) > 0 {
		chains = append(chains, e.stream(auditedChain, "", egressCluster, hcm.EgressState("")))
	}
	for _, id := range e.Egress.Audits {
		chains = append(chains, e.stream(auditChain(id), "", egressCluster, hcm.EgressState(""), e.gate(e.b, egressOther, auditChain(id))))
	}
	for _, d := range e.served(slices.Concat(e.Egress.Allow, e.Egress.Former)) {
		gate, name := e.gate(e.b, egressOther, addressChain(d)), ""
		if d.IsExactName() {
			name = d.Host
		}
		chains = append(chains, e.stream(addressChain(d), hcm.Allowed, egressCluster, hcm.EgressState(name), gate))
		if !d.IsName() {
			continue
		}
		for _, f := range e.families() {
			resolve := e.b.Filter("envoy.filters.network.sni_dynamic_forward_proxy", &sniv3.FilterConfig{
				DnsCacheConfig: f.cache(e.b, e.Namespace), PortSpecifier: &sniv3.FilterConfig_PortValue{PortValue: 443}, // the filter state replaces the port
			})
			chains = append(chains, e.stream(nameChain(d, f), hcm.Allowed, f.cluster(e.Namespace), append(hcm.EgressState(name), dialOriginalPort()), gate, resolve))
		}
	}
	return chains
}

// setEgressGates opens the gates of the chains that may have connections.
func (p Pod) setEgressGates(gates map[string]bool) {
	if p.Egress == nil {
		return
	}
	for _, d := range slices.Concat(p.Egress.Allow, p.Egress.Former) {
		if !d.ByAddress {
			gates[p.gateKey(addressChain(d))] = true
		}
	}
	for _, id := range p.Egress.Audits {
		gates[p.gateKey(auditChain(id))] = true
	}
}

// narrowest orders destinations so that a connection belongs to the narrowest one that allows it. Removing a wider
// one then does not end the connection.
func narrowest(list []mesh.Outside) []mesh.Outside {
	width := func(d mesh.Outside) int {
		if r, is := d.Range(); is {
			return -r.Bits()
		}
		return -len(strings.TrimPrefix(d.Host, "*"))
	}
	return slices.SortedStableFunc(slices.Values(list), func(a, b mesh.Outside) int {
		return cmp.Or(cmp.Compare(width(a), width(b)), cmp.Compare(b.Port, a.Port))
	})
}

// selectChain tries the CIDRs, then the name that the client has sent, and the addresses of the hostnames only if
// it has sent none. Other sites may share those addresses.
func (e egressListener) selectChain() *matchv3.Matcher {
	b, port := e.b, e.b.MatcherExtension("port", &inputv3.DestinationPortInput{})
	// The original destination of a direct connection is the listener itself.
	rules := []*rule{b.rule(e.isTo(netip.MustParsePrefix("127.0.0.0/8"), netip.MustParsePrefix("::1/128")), noChain)}
	var bySNI, byAddress []*rule
	for _, d := range narrowest(e.served(e.Egress.Allow)) {
		var atPort *predicate
		if d.Port != 0 {
			atPort = isPort(port, d.Port)
		}
		if r, is := d.Range(); is {
			rules = append(rules, b.rule(wire.AllOf(atPort, e.isTo(r)), addressChain(d)))
			continue
		}
		bySNI = append(bySNI, e.sniRules(d, atPort)...)
		if addresses := e.Egress.Addresses[d.Host]; len(addresses) > 0 && e.role == egressOther {
			var ranges []netip.Prefix
			for _, ip := range addresses {
				ranges = append(ranges, netip.PrefixFrom(ip, ip.BitLen()))
			}
			byAddress = append(byAddress, b.rule(wire.AllOf(atPort, e.isTo(ranges...)), addressChain(d)))
		}
	}
	m := matcherList(slices.Concat(rules, []*rule{b.rule(e.isHTTP(), httpChain)}, bySNI, []*rule{b.rule(e.hasSNI(wire.MatcherRegex(`\C+`)), deniedChain)}, byAddress)...)
	m.OnNoMatch = b.UseChain(deniedChain)
	return m
}

// sniRules select the chains of a hostname.
func (e egressListener) sniRules(d mesh.Outside, atPort *predicate) (rules []*rule) {
	named := wire.AnyOf(e.hasSNI(anyCase(d.Host)), e.hasSNI(anyCase(d.Host+".")))
	if suffix, wildcard := strings.CutPrefix(d.Host, "*"); wildcard {
		endsIn := func(text string) *predicate {
			return e.hasSNI(&matchv3.StringMatcher{MatchPattern: &matchv3.StringMatcher_Suffix{Suffix: text}, IgnoreCase: true})
		}
		named = wire.AllOf(wire.AnyOf(endsIn(suffix), endsIn(suffix+".")), e.hasSNI(wire.MatcherRegex(`[-\w]+(\.[-\w]+)*\.?`)))
	}
	for _, f := range e.families() {
		rules = append(rules, e.b.rule(wire.AllOf(atPort, named, e.isTo(f.addresses)), nameChain(d, f)))
	}
	return rules
}

func (e egressListener) hasSNI(m *matchv3.StringMatcher) *predicate {
	return wire.Matches(e.b.MatcherExtension("sni", &inputv3.ServerNameInput{}), m)
}

// isHTTP excludes HTTP/1.0 at other ports than the web ports. The inspector also reports it for the commands of
// text protocols, such as "GET key" of Redis.
func (e egressListener) isHTTP() *predicate {
	versions := `'(http/1\.1|h2c)'`
	if e.role == egressWeb {
		versions = `'(http/1\.[01]|h2c)'`
	}
	return wire.AllOf(
		wire.Not(wire.Matches(e.b.MatcherExtension("transport", &inputv3.TransportProtocolInput{}), exact(tlsProtocol))),
		wire.Matches(e.b.MatcherExtension("alpn", &inputv3.ApplicationProtocolInput{}), wire.MatcherRegex(versions)))
}

// isTo matches the original destination. It skips IPv6 ranges in a pod without IPv6, whose kernel may lack it.
func (e egressListener) isTo(ranges ...netip.Prefix) *predicate {
	in := e.b.MatcherExtension("address", &inputv3.DestinationIPInput{})
	if ranges = slices.DeleteFunc(ranges, func(r netip.Prefix) bool { return r.Addr().Is6() && !e.hasIPv6() }); len(ranges) == 0 {
		return wire.Matches(in, exact(noChain))
	}
	return e.b.InRanges(in, ranges, egressOther)
}
