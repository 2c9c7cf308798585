package envoy

import (
	"net/netip"

	listenerv3 "github.com/envoyproxy/go-control-plane/envoy/config/listener/v3"
	inputv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/matching/common_inputs/network/v3"

	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/envoy/wire"
)

// peerGroup is a set of peers that is served by its own copy of a filter chain. In a list, a peer belongs to the
// first group that matches it.
type peerGroup struct {
	cidrs     []netip.Prefix // peer addresses; empty matches all
	sources   []netip.Prefix // likewise, but the address in a PROXY header replaces the peer's
	direct    bool           // use the peer's address as the client address, ignoring any PROXY header
	proxies   bool           // the peers are trusted proxies
	untrusted bool           // remove forwarding headers
}

// httpPeerGroups divides each of the [ProxyProtocol.peerGroups] into trusted proxies and other peers.
func (p ProxyProtocol) httpPeerGroups(proxies hcm.TrustedProxies) []peerGroup {
	if len(proxies.CIDRs) == 0 {
		return p.peerGroups()
	}
	var list []peerGroup
	for _, others := range p.peerGroups() {
		trusted := others
		trusted.proxies = true
		others.untrusted = true
		if others.direct {
			trusted.cidrs = wire.Prefixes(proxies.CIDRs)
		} else {
			trusted.sources = wire.Prefixes(proxies.CIDRs)
		}
		list = append(list, trusted, others)
	}
	return list
}

// peerGroups returns the groups of the listener's HTTP chains, which all have their Gateway's settings.
func (l Listener) peerGroups() []peerGroup {
	if len(l.Chains) == 0 {
		return l.ProxyProtocol.peerGroups()
	}
	return l.ProxyProtocol.httpPeerGroups(l.Chains[0].HTTP.Proxies)
}

// suffix ends the name of the group's copy of an HTTP chain.
func (g peerGroup) suffix() string {
	if g.proxies {
		return g.streamSuffix() + "|proxies"
	}
	return g.streamSuffix()
}

// streamSuffix is like suffix for a [StreamChain], which treats trusted proxies like other peers.
func (g peerGroup) streamSuffix() string {
	if g.direct {
		return "|direct"
	}
	return ""
}

func (g peerGroup) isEveryone() bool { return len(g.cidrs)+len(g.sources) == 0 }

// predicate matches the connections of a group that has ranges.
func (g peerGroup) predicate(p *wire.Packer) *wire.Predicate {
	const statPrefix = "peers"
	var all []*wire.Predicate
	if len(g.cidrs) > 0 {
		all = append(all, p.InRanges(p.MatcherExtension("peer", &inputv3.DirectSourceIPInput{}), g.cidrs, statPrefix))
	}
	if len(g.sources) > 0 {
		all = append(all, p.InRanges(p.MatcherExtension("source", &inputv3.SourceIPInput{}), g.sources, statPrefix))
	}
	return wire.AllOf(all...)
}

// ranges returns the group's ranges for its filter chains. Envoy does not match by them, but a change replaces the
// chains. A peer that is no longer trusted would otherwise stay so on its open connections.
func (g peerGroup) ranges() *listenerv3.FilterChainMatch {
	if g.isEveryone() {
		return nil
	}
	return &listenerv3.FilterChainMatch{DirectSourcePrefixRanges: wire.Ranges(g.cidrs), SourcePrefixRanges: wire.Ranges(g.sources)}
}
