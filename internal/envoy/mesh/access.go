package mesh

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	xdscorev3 "github.com/cncf/xds/go/xds/core/v3"
	matchv3 "github.com/cncf/xds/go/xds/type/matcher/v3"
	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	listenerv3 "github.com/envoyproxy/go-control-plane/envoy/config/listener/v3"
	rbacconfigv3 "github.com/envoyproxy/go-control-plane/envoy/config/rbac/v3"
	valuev3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/common/set_filter_state/v3"
	rbacv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/network/rbac/v3"
	inputv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/matching/common_inputs/network/v3"
	fractionv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/matching/input_matchers/runtime_fraction/v3"
	typev3 "github.com/envoyproxy/go-control-plane/envoy/type/v3"

	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/envoy/wire"
	"aether.io/aether/internal/model/mesh"
)

// Each grant has its own TCP filter chain, whose TLS settings accept only the grant's principal. Envoy
// drains only the chains that change, so the connections of other grants continue (ADR 0053).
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

func grantChain(g mesh.Grant) string { return fmt.Sprintf("%s/%d", mesh.Hint(g.Principal), g.Port) }

// chainGrants returns the grants that have a filter chain.
func (p Pod) chainGrants() []mesh.Grant {
	if p.Access == nil {
		return nil
	}
	return slices.Concat(p.Access.Grants, p.Access.Former)
}

// chainFunc returns a filter chain for the given callers.
type chainFunc func(name string, callers mesh.Grant, filters ...*listenerv3.Filter) *listenerv3.FilterChain

// tcpChains returns a chain for each grant, and one for all other callers.
func (p Pod) tcpChains(b *builder, side hcm.Pod, chain chainFunc) []*listenerv3.FilterChain {
	var chains []*listenerv3.FilterChain
	for _, g := range p.chainGrants() {
		chains = append(chains, chain(grantChain(g), g, p.gate(b, grantChain(g)), inboundProxy(b, side, hcm.ApplicationCluster, hcm.Allowed)))
	}
	if p.Access.IsRestricted() { // this chain completes the handshake, so that the denial names the caller
		return append(chains, chain(deniedChain, p.anyCaller(b), inboundProxy(b, side, noCluster, hcm.Denied)))
	}
	return append(chains, chain(tcpChain, p.anyCaller(b), p.gate(b, tcpChain), inboundProxy(b, side, hcm.ApplicationCluster, "")))
}

// selectStream returns a matcher that applies rules, and selects one of the tcpChains if none matches.
func (p Pod) selectStream(b *builder, rules []*rule, port *xdscorev3.TypedExtensionConfig, from func(mesh.Grant) *predicate) *matchv3.Matcher {
	others := tcpChain
	if p.Access.IsRestricted() {
		others = deniedChain
		for _, g := range narrowestFirst(p.Access.Grants) {
			when := from(g)
			if g.Port != 0 {
				when = both(isPort(port, g.Port), when)
			}
			rules = append(rules, b.rule(when, grantChain(g)))
		}
	}
	m := matcherList(rules...)
	m.OnNoMatch = useChain(b, others)
	return m
}

// narrowestFirst orders grants so that a connection belongs to the narrowest one that allows it. Removing
// a wider grant then does not end the connection.
func narrowestFirst(grants []mesh.Grant) []mesh.Grant {
	return slices.SortedFunc(slices.Values(grants), func(a, b mesh.Grant) int {
		// A principal is longer than its prefixes, and port 0 means all ports.
		return cmp.Or(cmp.Compare(len(b.Principal), len(a.Principal)), cmp.Compare(b.Port, a.Port), a.Compare(b))
	})
}

func (p Pod) gateKey(chain string) string { return "aether.access." + p.Sandbox + "." + chain }

// setGates adds the runtime keys of the pod's gates. The gate of tcpChain is open by default, and that of
// a grant is closed by default, so a grant that is gone needs no key.
func (p Pod) setGates(gates map[string]bool) {
	if p.Access.IsRestricted() {
		gates[p.gateKey(tcpChain)] = false
	}
	for _, g := range p.chainGrants() {
		gates[p.gateKey(grantChain(g))] = true
	}
}

// gate returns a filter that checks a runtime key whenever the caller sends data, and closes the connection
// if the key is off. Envoy would otherwise serve the connections of a removed chain for the drain time.
func (p Pod) gate(b *builder, chain string) *listenerv3.Filter {
	byDefault := &typev3.FractionalPercent{}
	if chain == tcpChain {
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
		StatPrefix: inbound, EnforcementType: rbacv3.RBAC_CONTINUOUS,
		Matcher: matcherList(&rule{
			Predicate: &predicate{MatchType: &matchv3.Matcher_MatcherList_Predicate_SinglePredicate_{SinglePredicate: open}},
			OnMatch:   &matchv3.Matcher_OnMatch{OnMatch: &matchv3.Matcher_OnMatch_Action{Action: allow}},
		}),
	})
}
