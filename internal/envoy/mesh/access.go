package mesh

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	matchv3 "github.com/cncf/xds/go/xds/type/matcher/v3"
	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	listenerv3 "github.com/envoyproxy/go-control-plane/envoy/config/listener/v3"
	rbacconfigv3 "github.com/envoyproxy/go-control-plane/envoy/config/rbac/v3"
	valuev3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/common/set_filter_state/v3"
	rbacv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/network/rbac/v3"
	statev3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/network/set_filter_state/v3"
	inputv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/matching/common_inputs/network/v3"
	fractionv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/matching/input_matchers/runtime_fraction/v3"
	typev3 "github.com/envoyproxy/go-control-plane/envoy/type/v3"

	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/envoy/wire"
	"aether.io/aether/internal/model/mesh"
)

// Each stream has its own TCP filter chain, whose TLS settings accept only the stream's principal. Envoy
// drains only the chains that change, so the connections of other streams continue (ADR 0053).
//
// Envoy selects a chain before the handshake reveals the caller. The caller therefore offers a hint for
// each of its principals in ALPN. A false hint selects a chain that refuses the caller's certificate.

// GrantSize is the estimated memory of a grant in Envoy, in bytes.
const GrantSize = 48 << 10

const applicationProtocolsKey = "envoy.network.application_protocols"

// offerHints returns the filter state that sets the ALPN list of the pod's outbound TCP connections.
func (p Pod) offerHints() *valuev3.FilterStateValue {
	return wire.FilterState(applicationProtocolsKey, "", strings.Join(mesh.StreamALPN(p.Identity), ","))
}

// callInputs tells a matcher the caller and the port of a call.
type callInputs struct {
	isCaller func(principal string) *predicate
	port     *input
	anyPort  *predicate // takes the place of the port in a rule for all ports; may be nil
}

// byIdentity compares principals with an input that holds the caller's SPIFFE ID.
func byIdentity(identity, port *input) callInputs {
	return callInputs{port: port, isCaller: func(principal string) *predicate {
		if (mesh.Grant{Principal: principal}).IsPrefix() {
			return wire.Matches(identity, &matchv3.StringMatcher{MatchPattern: &matchv3.StringMatcher_Prefix{Prefix: principal}})
		}
		return wire.Matches(identity, exact(principal))
	}}
}

// isPort takes 0 for all ports.
func (in callInputs) isPort(port uint32) *predicate {
	if port == 0 {
		return in.anyPort
	}
	return isPort(in.port, port)
}

func (in callInputs) grant(g mesh.Grant) *predicate {
	return wire.AllOf(in.isPort(g.Port), in.isCaller(g.Principal))
}

func (in callInputs) anyGrant(grants []mesh.Grant) *predicate {
	return wire.AnyOf(each(grants, in.grant)...)
}

// chainFunc returns a filter chain for the given callers.
type chainFunc func(name string, callers mesh.Grant, filters ...*listenerv3.Filter) *listenerv3.FilterChain

// tcpChains returns a chain for each stream, and one for denied callers.
func (p Pod) tcpChains(b *builder, side hcm.Pod, chain chainFunc) []*listenerv3.FilterChain {
	var chains []*listenerv3.FilterChain
	for _, s := range p.Access.Streams() {
		callers := s.Grant
		side.Chain, side.Audited, side.Decision = s.Chain(), s.Audited, hcm.Allowed
		if s.Principal == "" {
			callers, side.Decision = p.anyCaller(b), ""
		}
		filters, cluster := []*listenerv3.Filter{p.gate(b, inbound, s.Chain())}, hcm.ApplicationCluster
		if len(s.Except) > 0 && !side.Relayed {
			filters, cluster = append(filters, deliverUnless(b, s.Except)), noCluster
		}
		chains = append(chains, chain(s.Chain(), callers, append(filters, inboundProxy(b, side, cluster))...))
	}
	if p.Access.IsRestricted() { // this chain completes the handshake, so that the denial names the caller
		side.Chain, side.Audited, side.Decision = "", false, hcm.Denied
		chains = append(chains, chain(deniedChain, p.anyCaller(b), inboundProxy(b, side, noCluster)))
	}
	return chains
}

// deliverUnless returns a filter that selects the application's cluster for all but the denied callers. Those
// reach the chain of a wider principal only if they withhold a hint.
func deliverUnless(b *builder, denied []mesh.Grant) *listenerv3.Filter {
	const caller, port = "connection.uri_san_peer_certificate", "connection.requested_server_name"
	var terms []string
	for _, g := range denied {
		term := fmt.Sprintf("%s == '%s'", caller, g.Principal)
		if g.IsPrefix() {
			term = fmt.Sprintf("%s.startsWith('%s')", caller, g.Principal)
		}
		if g.Port != 0 {
			term += fmt.Sprintf(" && %s == '%d'", port, g.Port)
		}
		terms = append(terms, term)
	}
	cluster := fmt.Sprintf("%%CEL(true in [%s] ? '%s' : '%s')%%", strings.Join(terms, ", "), noCluster, hcm.ApplicationCluster)
	return b.Filter(setStateFilter, &statev3.Config{OnDownstreamTlsHandshake: []*valuev3.FilterStateValue{wire.FilterState(clusterKey, "", cluster)}})
}

// selectStream returns a matcher that applies rules, and selects one of the tcpChains if none matches.
func (p Pod) selectStream(b *builder, rules []*rule, in callInputs) *matchv3.Matcher {
	others := mesh.OpenChain
	if p.Access.IsRestricted() {
		others = deniedChain
	}
	for _, s := range narrowestFirst(p.Access) {
		switch {
		case s.Principal == "":
			others = s.Chain()
		case len(s.Except) > 0:
			rules = append(rules, b.rule(wire.AllOf(in.grant(s.Grant), wire.Not(in.anyGrant(s.Except))), s.Chain()))
		default:
			rules = append(rules, b.rule(in.grant(s.Grant), s.Chain()))
		}
	}
	m := matcherList(rules...)
	m.OnNoMatch = b.UseChain(others)
	return m
}

// narrowestFirst orders the current streams so that a connection belongs to the narrowest one that allows it.
// Removing a wider grant then does not end the connection. It is audited only if no other stream admits it.
func narrowestFirst(a *mesh.Access) []mesh.Stream {
	if a == nil {
		return nil
	}
	audited := map[bool]int{true: 1}
	return slices.SortedFunc(slices.Values(a.Grants), func(a, b mesh.Stream) int {
		// A principal is longer than its prefixes, and port 0 means all ports.
		return cmp.Or(cmp.Compare(audited[a.Audited], audited[b.Audited]), cmp.Compare(len(b.Principal), len(a.Principal)), cmp.Compare(b.Port, a.Port), a.Compare(b.Grant))
	})
}

func (p Pod) gateKey(chain string) string { return "aether.access." + p.Sandbox + "." + chain }

// setGates adds the runtime keys of the pod's gates. The gate of the open chain is open by default, and all
// others are closed by default, so a stream that is gone needs no key.
func (p Pod) setGates(gates map[string]bool) {
	if p.Recheck {
		gates[hcm.RecheckLog+p.Namespace] = true
	}
	streams := p.Access.Streams()
	if !slices.ContainsFunc(streams, mesh.Stream.IsOpen) {
		gates[p.gateKey(mesh.OpenChain)] = false
	}
	for _, s := range streams {
		if !s.IsOpen() {
			gates[p.gateKey(s.Chain())] = true
		}
	}
}

// gate returns a filter that checks a runtime key whenever the caller sends data, and closes the connection
// if the key is off. Envoy would otherwise serve the connections of a removed chain for the drain time.
func (p Pod) gate(b *builder, statPrefix, chain string) *listenerv3.Filter {
	byDefault := &typev3.FractionalPercent{}
	if chain == mesh.OpenChain {
		byDefault.Numerator = 100
	}
	open := &matchv3.Matcher_MatcherList_Predicate_SinglePredicate{
		Input: b.MatcherExtension("port", &inputv3.DestinationPortInput{}), // any input will do, because the fraction is 0 or 1
		Matcher: &matchv3.Matcher_MatcherList_Predicate_SinglePredicate_CustomMatch{CustomMatch: b.MatcherExtension("open", &fractionv3.RuntimeFraction{
			RuntimeFraction: &corev3.RuntimeFractionalPercent{RuntimeKey: p.gateKey(chain), DefaultValue: byDefault},
		})},
	}
	allow := b.MatcherExtension("allow", &rbacconfigv3.Action{Name: chain, Action: rbacconfigv3.RBAC_ALLOW})
	return b.Filter("envoy.filters.network.rbac", &rbacv3.RBAC{
		StatPrefix: statPrefix, EnforcementType: rbacv3.RBAC_CONTINUOUS,
		Matcher: matcherList(&rule{
			Predicate: &predicate{MatchType: &matchv3.Matcher_MatcherList_Predicate_SinglePredicate_{SinglePredicate: open}},
			OnMatch:   &matchv3.Matcher_OnMatch{OnMatch: &matchv3.Matcher_OnMatch_Action{Action: allow}},
		}),
	})
}
