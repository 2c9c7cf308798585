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
	httpChain = "http"
	tcpChain  = "tcp"
	noChain   = "none"
)

// inbound returns the listener that terminates mutual TLS and dials the port in the SNI.
func (p Pod) inbound(b *builder) *listenerv3.Listener {
	chain := func(name string, proxy *listenerv3.Filter, alpn ...string) *listenerv3.FilterChain {
		return &listenerv3.FilterChain{
			Name:                          name,
			Filters:                       []*listenerv3.Filter{p.setState(b, p.application()...), proxy},
			TransportSocket:               serverTLS(b, p.Identity, alpn),
			TransportSocketConnectTimeout: durationpb.New(handshakeTimeout),
		}
	}
	tcp := p.tcpProxy(b, inbound, hcm.ApplicationCluster)
	// By default Envoy would dial the application before the peer has authenticated.
	tcp.UpstreamConnectMode, tcp.MaxEarlyDataBytes = tcpv3.UpstreamConnectMode_ON_DOWNSTREAM_TLS_HANDSHAKE, wrapperspb.UInt32(bufferLimit)

	l := p.listener(inbound, mesh.InboundPort)
	l.TrafficDirection = corev3.TrafficDirection_INBOUND
	l.TcpKeepalive = keepalive().Encode()
	l.ListenerFilters = []*listenerv3.ListenerFilter{b.listenerFilter("envoy.filters.listener.tls_inspector", &inspectorv3.TlsInspector{})}
	l.ListenerFiltersTimeout = durationpb.New(handshakeTimeout)
	l.FilterChains = []*listenerv3.FilterChain{
		chain(httpChain, p.http(b, true), "h2", "http/1.1"),
		chain(tcpChain, b.Filter(tcpProxyFilter, tcp), mesh.ALPNTCP),
	}
	l.FilterChainMatcher = p.selectChain(b)
	return l
}

// selectChain returns the matcher that selects the filter chain. It refuses an SNI that is not a port
// number, or that is one of Envoy's own ports. A TCP stream to one of the HTTPPorts negotiates no
// protocol, so Envoy detects the HTTP version from its first bytes.
func (p Pod) selectChain(b *builder) *matchv3.Matcher {
	serverName := b.MatcherExtension("sni", &inputv3.ServerNameInput{})
	alpn := b.MatcherExtension("alpn", &inputv3.ApplicationProtocolInput{})
	matches := func(input *xdscorev3.TypedExtensionConfig, m *matchv3.StringMatcher) *matchv3.Matcher_MatcherList_Predicate {
		return &matchv3.Matcher_MatcherList_Predicate{MatchType: &matchv3.Matcher_MatcherList_Predicate_SinglePredicate_{
			SinglePredicate: &matchv3.Matcher_MatcherList_Predicate_SinglePredicate{
				Input: input, Matcher: &matchv3.Matcher_MatcherList_Predicate_SinglePredicate_ValueMatch{ValueMatch: m},
			},
		}}
	}
	exact := func(s string) *matchv3.StringMatcher {
		return &matchv3.StringMatcher{MatchPattern: &matchv3.StringMatcher_Exact{Exact: s}}
	}
	regex := func(pattern string) *matchv3.StringMatcher {
		return &matchv3.StringMatcher{MatchPattern: &matchv3.StringMatcher_SafeRegex{SafeRegex: &matchv3.RegexMatcher{
			EngineType: &matchv3.RegexMatcher_GoogleRe2{GoogleRe2: &matchv3.RegexMatcher_GoogleRE2{}}, Regex: pattern,
		}}}
	}
	use := func(chain string) *matchv3.Matcher_OnMatch {
		name, err := anypb.New(wrapperspb.String(chain))
		b.Check(err)
		return &matchv3.Matcher_OnMatch{OnMatch: &matchv3.Matcher_OnMatch_Action{Action: &xdscorev3.TypedExtensionConfig{Name: chain, TypedConfig: name}}}
	}
	notPort := &matchv3.Matcher_MatcherList_Predicate{MatchType: &matchv3.Matcher_MatcherList_Predicate_NotMatcher{
		NotMatcher: matches(serverName, regex(`[1-9][0-9]{0,4}`)),
	}}
	rules := []*matchv3.Matcher_MatcherList_FieldMatcher{
		{Predicate: notPort, OnMatch: use(noChain)},
		{Predicate: matches(serverName, regex(reservedPorts())), OnMatch: use(noChain)},
	}
	for _, port := range p.HTTPPorts {
		rules = append(rules, &matchv3.Matcher_MatcherList_FieldMatcher{Predicate: matches(serverName, exact(strconv.Itoa(int(port)))), OnMatch: use(httpChain)})
	}
	rules = append(rules, &matchv3.Matcher_MatcherList_FieldMatcher{Predicate: matches(alpn, exact("'"+mesh.ALPNTCP+"'")), OnMatch: use(tcpChain)})
	return &matchv3.Matcher{
		MatcherType: &matchv3.Matcher_MatcherList_{MatcherList: &matchv3.Matcher_MatcherList{Matchers: rules}},
		OnNoMatch:   use(httpChain),
	}
}

// reservedPorts returns a regular expression for the ports of all Envoys in a pod.
func reservedPorts() string {
	var ports []string
	for _, port := range mesh.ReservedPorts() {
		ports = append(ports, strconv.Itoa(int(port)))
	}
	return strings.Join(ports, "|")
}
