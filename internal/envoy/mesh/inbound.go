package mesh

import (
	"strconv"
	"strings"

	xdscorev3 "github.com/cncf/xds/go/xds/core/v3"
	matchv3 "github.com/cncf/xds/go/xds/type/matcher/v3"
	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	listenerv3 "github.com/envoyproxy/go-control-plane/envoy/config/listener/v3"
	inspectorv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/listener/tls_inspector/v3"
	tcpv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/network/tcp_proxy/v3"
	inputv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/matching/common_inputs/network/v3"
	"google.golang.org/protobuf/types/known/anypb"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/model/mesh"
)

// The names of the inbound filter chains. Selecting noChain, which does not exist, closes the connection.
const (
	httpChain   = "http"
	tcpChain    = "tcp"
	deniedChain = "denied"
	noChain     = "none"
)

// inbound returns the listener that terminates mutual TLS and dials the port in the SNI.
func (p Pod) inbound(b *builder) *listenerv3.Listener {
	l := p.listener(inbound, mesh.InboundPort)
	l.TrafficDirection = corev3.TrafficDirection_INBOUND
	l.TcpKeepalive = keepalive().Encode()
	l.ListenerFilters = []*listenerv3.ListenerFilter{b.listenerFilter("envoy.filters.listener.tls_inspector", &inspectorv3.TlsInspector{})}
	l.ListenerFiltersTimeout = durationpb.New(handshakeTimeout)
	l.FilterChains = append(p.tcpChains(b), p.chain(b, httpChain, p.anyCaller(b), []string{"h2", "http/1.1"}, p.http(b, true)))
	l.FilterChainMatcher = p.selectChain(b)
	return l
}

func (p Pod) inboundScope() string { return inbound + "/" + p.Sandbox }

// anyCaller returns a grant for every identity of the pod's trust domain.
func (p Pod) anyCaller(b *builder) mesh.Grant {
	domain, err := trustDomain(p.Identity)
	b.Check(err)
	return mesh.Grant{Principal: domain + "/"}
}

// chain returns a filter chain whose handshake succeeds only for the principal of callers.
func (p Pod) chain(b *builder, name string, callers mesh.Grant, alpn []string, filters ...*listenerv3.Filter) *listenerv3.FilterChain {
	return &listenerv3.FilterChain{
		Name:                          name,
		Filters:                       append([]*listenerv3.Filter{p.setState(b, p.application()...)}, filters...),
		TransportSocket:               serverTLS(b, p.Identity, hcm.PrincipalMatcher(callers), alpn),
		TransportSocketConnectTimeout: durationpb.New(handshakeTimeout),
	}
}

// inboundProxy returns a TCP proxy that logs the given decision of the pod's AccessPolicies.
func (p Pod) inboundProxy(b *builder, cluster, decision string) *listenerv3.Filter {
	side := p.side(true)
	side.Decision = decision
	m := tcpProxy(b, side, inbound, cluster)
	// By default Envoy would dial the application before the peer has authenticated.
	m.UpstreamConnectMode, m.MaxEarlyDataBytes = tcpv3.UpstreamConnectMode_ON_DOWNSTREAM_TLS_HANDSHAKE, wrapperspb.UInt32(earlyDataLimit)
	return b.Filter(tcpProxyFilter, m)
}

// selectChain returns the matcher that selects the filter chain. It refuses an SNI that is not a port
// number, or that is one of Envoy's own ports. A TCP stream to one of the HTTPPorts negotiates no
// protocol, so Envoy detects the HTTP version from its first bytes.
func (p Pod) selectChain(b *builder) *matchv3.Matcher {
	serverName := b.MatcherExtension("sni", &inputv3.ServerNameInput{})
	alpn := b.MatcherExtension("alpn", &inputv3.ApplicationProtocolInput{})
	toPort := func(port uint32) *predicate {
		return matches(serverName, &matchv3.StringMatcher{MatchPattern: &matchv3.StringMatcher_Exact{Exact: strconv.Itoa(int(port))}})
	}
	offers := func(protocol string) *predicate {
		return matches(alpn, &matchv3.StringMatcher{MatchPattern: &matchv3.StringMatcher_Contains{Contains: "'" + protocol + "'"}})
	}
	var rules []*matchv3.Matcher_MatcherList_FieldMatcher
	add := func(when *predicate, chain string) {
		rules = append(rules, &matchv3.Matcher_MatcherList_FieldMatcher{Predicate: when, OnMatch: useChain(b, chain)})
	}
	add(&predicate{MatchType: &matchv3.Matcher_MatcherList_Predicate_NotMatcher{NotMatcher: matches(serverName, regex(`[1-9][0-9]{0,4}`))}}, noChain)
	add(matches(serverName, regex(reservedPorts())), noChain)
	for _, port := range p.HTTPPorts {
		add(toPort(port), httpChain)
	}
	others := tcpChain
	if p.Access.IsRestricted() {
		others = deniedChain
		for _, g := range narrowestFirst(p.Access.Grants) {
			when := offers(mesh.Hint(g.Principal))
			if g.Port != 0 {
				when = both(toPort(g.Port), when)
			}
			add(when, grantChain(g))
		}
	}
	add(offers(mesh.ALPNTCP), others)
	m := matcherList(rules...)
	m.OnNoMatch = useChain(b, httpChain)
	return m
}

type predicate = matchv3.Matcher_MatcherList_Predicate

func matcherList(rules ...*matchv3.Matcher_MatcherList_FieldMatcher) *matchv3.Matcher {
	return &matchv3.Matcher{MatcherType: &matchv3.Matcher_MatcherList_{MatcherList: &matchv3.Matcher_MatcherList{Matchers: rules}}}
}

func matches(input *xdscorev3.TypedExtensionConfig, m *matchv3.StringMatcher) *predicate {
	return &predicate{MatchType: &matchv3.Matcher_MatcherList_Predicate_SinglePredicate_{
		SinglePredicate: &matchv3.Matcher_MatcherList_Predicate_SinglePredicate{
			Input: input, Matcher: &matchv3.Matcher_MatcherList_Predicate_SinglePredicate_ValueMatch{ValueMatch: m},
		},
	}}
}

func both(a, b *predicate) *predicate {
	return &predicate{MatchType: &matchv3.Matcher_MatcherList_Predicate_AndMatcher{
		AndMatcher: &matchv3.Matcher_MatcherList_Predicate_PredicateList{Predicate: []*predicate{a, b}},
	}}
}

func regex(pattern string) *matchv3.StringMatcher {
	return &matchv3.StringMatcher{MatchPattern: &matchv3.StringMatcher_SafeRegex{SafeRegex: &matchv3.RegexMatcher{
		EngineType: &matchv3.RegexMatcher_GoogleRe2{GoogleRe2: &matchv3.RegexMatcher_GoogleRE2{}}, Regex: pattern,
	}}}
}

func useChain(b *builder, chain string) *matchv3.Matcher_OnMatch {
	name, err := anypb.New(wrapperspb.String(chain))
	b.Check(err)
	return &matchv3.Matcher_OnMatch{OnMatch: &matchv3.Matcher_OnMatch_Action{Action: &xdscorev3.TypedExtensionConfig{Name: chain, TypedConfig: name}}}
}

// reservedPorts returns a regular expression for the ports of all Envoys in a pod.
func reservedPorts() string {
	var ports []string
	for _, port := range mesh.ReservedPorts() {
		ports = append(ports, strconv.Itoa(int(port)))
	}
	return strings.Join(ports, "|")
}
