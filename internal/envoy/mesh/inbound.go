package mesh

import (
	"slices"
	"strconv"
	"strings"

	matchv3 "github.com/cncf/xds/go/xds/type/matcher/v3"
	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	listenerv3 "github.com/envoyproxy/go-control-plane/envoy/config/listener/v3"
	tcpv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/network/tcp_proxy/v3"
	inputv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/matching/common_inputs/network/v3"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/envoy/wire"
	"aether.io/aether/internal/model/mesh"
)

// The names of the inbound filter chains. Selecting noChain, which does not exist, closes the connection.
const (
	httpChain   = "http"
	deniedChain = "denied"
	relayChain  = "relay"
	noChain     = "none"
)

// inbound returns the listener that terminates mutual TLS and dials the port in the SNI.
func (p Pod) inbound(b *builder) *listenerv3.Listener {
	l := p.listener(inbound, mesh.InboundPort)
	l.TrafficDirection = corev3.TrafficDirection_INBOUND
	l.ListenerFilters = []*listenerv3.ListenerFilter{b.tlsInspector(), b.originalSource()}
	l.ListenerFiltersTimeout = durationpb.New(handshakeTimeout)
	deliver := p.setState(b, wire.FilterState(destinationKey, "", p.application()))
	l.FilterChains = p.tcpChains(b, p.side(true), func(name string, callers mesh.Grant, filters ...*listenerv3.Filter) *listenerv3.FilterChain {
		return p.chain(b, name, callers, []string{mesh.ALPNTCP}, append([]*listenerv3.Filter{deliver}, filters...)...)
	})
	l.FilterChains = append(l.FilterChains,
		p.chain(b, relayChain, p.anyCaller(b), []string{mesh.ALPNTCP}, p.relayFilters(b)...),
		p.chain(b, httpChain, p.anyCaller(b), []string{"h2", "http/1.1"}, deliver, httpManager(b, p.side(true))))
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
		Filters:                       filters,
		TransportSocket:               serverTLS(b, p.Identity, hcm.PrincipalMatcher(callers), alpn),
		TransportSocketConnectTimeout: durationpb.New(handshakeTimeout),
	}
}

// inboundProxy returns a TCP proxy that logs the decision of the pod's AccessPolicies.
func inboundProxy(b *builder, side hcm.Pod, cluster string) *listenerv3.Filter {
	m := tcpProxy(b, side, inbound, cluster)
	if !side.Relayed {
		awaitHandshake(m)
	}
	return b.Filter(tcpProxyFilter, m)
}

// awaitHandshake keeps Envoy from dialing before the peer has authenticated.
func awaitHandshake(m *tcpv3.TcpProxy) {
	m.UpstreamConnectMode, m.MaxEarlyDataBytes = tcpv3.UpstreamConnectMode_ON_DOWNSTREAM_TLS_HANDSHAKE, wrapperspb.UInt32(earlyDataLimit)
}

// selectChain returns the matcher that selects the filter chain. It refuses an SNI that is not a port
// number, or that is one of Envoy's own ports.
func (p Pod) selectChain(b *builder) *matchv3.Matcher {
	serverName := b.MatcherExtension("sni", &inputv3.ServerNameInput{})
	alpn := b.MatcherExtension("alpn", &inputv3.ApplicationProtocolInput{})
	offers := func(protocol string) *predicate {
		return wire.Matches(alpn, &matchv3.StringMatcher{MatchPattern: &matchv3.StringMatcher_Contains{Contains: "'" + protocol + "'"}})
	}
	rules := []*rule{
		b.rule(wire.Not(wire.Matches(serverName, wire.MatcherRegex(`[1-9][0-9]{0,4}`))), noChain),
		b.rule(wire.Matches(serverName, wire.MatcherRegex(reservedPorts())), noChain),
		b.rule(wire.Not(offers(mesh.ALPNTCP)), httpChain),
	}
	for _, port := range p.parsedPorts() {
		rules = append(rules, b.rule(isPort(serverName, port), relayChain))
	}
	return p.selectStream(b, rules, callInputs{port: serverName, isCaller: func(principal string) *predicate { return offers(mesh.Hint(principal)) }})
}

// parsedPorts returns the HTTPPorts and the ports of HTTP rules, which therefore depend on no Service.
func (p Pod) parsedPorts() []uint32 {
	ports := slices.Concat(p.HTTPPorts, p.Access.RequestPorts())
	slices.Sort(ports)
	return slices.Compact(ports)
}

// reservedPorts returns a regular expression for the ports of all Envoys in a pod.
func reservedPorts() string {
	var ports []string
	for _, port := range mesh.ReservedPorts() {
		ports = append(ports, strconv.Itoa(int(port)))
	}
	return strings.Join(ports, "|")
}
