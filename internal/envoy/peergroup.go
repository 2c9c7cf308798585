package envoy

import (
	"net/netip"
	"slices"

	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/envoy/wire"
)

// peerGroup is a set of peers that is served by its own copy of a filter chain.
type peerGroup struct {
	suffix    string         // appended to the chain's name
	cidrs     []netip.Prefix // peer addresses; empty matches all remaining peers
	sources   []netip.Prefix // likewise, but the address in a PROXY header replaces the peer's
	direct    bool           // use the peer's address as the client address, ignoring any PROXY header
	untrusted bool           // remove forwarding headers
}

// httpPeerGroups divides each of the [ProxyProtocol.peerGroups] into trusted proxies and other peers.
func (p ProxyProtocol) httpPeerGroups(proxies hcm.TrustedProxies) []peerGroup {
	if len(proxies.CIDRs) == 0 {
		return p.peerGroups()
	}
	var list []peerGroup
	for _, others := range p.peerGroups() {
		trusted, ranges := others, wire.Prefixes(proxies.CIDRs)
		trusted.suffix, others.untrusted = others.suffix+"|proxies", true
		if others.direct { // Envoy prefers the longest prefix, which must not take peers from the first group
			ranges = slices.DeleteFunc(ranges, p.trustsAll)
			trusted.cidrs = ranges
		} else {
			trusted.sources = ranges
		}
		if list = append(list, others); len(ranges) > 0 {
			list = append(list, trusted)
		}
	}
	return list
}

// trustsAll reports whether one of the trusted ranges contains all the peers.
func (p ProxyProtocol) trustsAll(peers netip.Prefix) bool {
	return slices.ContainsFunc(wire.Prefixes(p.Trusted), func(t netip.Prefix) bool { return t.Bits() <= peers.Bits() && t.Contains(peers.Addr()) })
}
