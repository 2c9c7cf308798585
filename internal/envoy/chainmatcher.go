package envoy

import (
	"cmp"
	"slices"

	matchv3 "github.com/cncf/xds/go/xds/type/matcher/v3"
	inputv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/matching/common_inputs/network/v3"

	"aether.io/aether/internal/envoy/wire"
)

// The connections of chains without server names.
const (
	plainConnections = "plain connections"
	everyServerName  = "every server name"
)

// assignment sends some of a listener's connections to a filter chain.
type assignment struct {
	connections string // a server name, plainConnections or everyServerName; unique within a listener
	chain       string // without the suffix of the peers
	stream      bool
}

func (a assignment) action(p *wire.Packer, peers peerGroup) *matchv3.Matcher_OnMatch {
	if a.stream {
		return p.UseChain(a.chain + peers.streamSuffix())
	}
	return p.UseChain(a.chain + peers.suffix())
}

// assignments returns the longest server names first, so that the most specific wildcard is also the first that matches.
func (l Listener) assignments() []assignment {
	var list []assignment
	for _, c := range l.variants() {
		for _, connections := range c.matches() {
			list = append(list, assignment{connections: connections, chain: c.name})
		}
	}
	for _, s := range l.Streams {
		list = append(list, assignment{connections: s.matches(), chain: s.name(), stream: true})
	}
	slices.SortStableFunc(list, func(a, b assignment) int { return cmp.Compare(len(b.connections), len(a.connections)) })
	return list
}

// chainSelector returns the matcher for the connections of one group of peers.
type chainSelector func(*wire.Packer, []assignment, peerGroup) *matchv3.Matcher

// chainMatcher selects the filter chain of a connection. The chains do not list their server names, so a name can
// come or go without draining the connections of the others (ADR 0089).
func (l Listener) chainMatcher(p *wire.Packer, selector chainSelector) *matchv3.Matcher {
	list, groups := l.assignments(), l.peerGroups()
	if len(groups) == 1 && groups[0].isEveryone() {
		return selector(p, list, groups[0])
	}
	rules := &matchv3.Matcher_MatcherList{}
	m := &matchv3.Matcher{MatcherType: &matchv3.Matcher_MatcherList_{MatcherList: rules}}
	for _, peers := range groups {
		next := nested(selector(p, list, peers))
		if peers.isEveryone() {
			m.OnNoMatch = next
		} else {
			rules.Matchers = append(rules.Matchers, &matchv3.Matcher_MatcherList_FieldMatcher{Predicate: peers.predicate(p), OnMatch: next})
		}
	}
	return m
}

// byTransport separates TLS from plain connections. Without a TLS inspector, all connections are plain.
func byTransport(p *wire.Packer, list []assignment, peers peerGroup) *matchv3.Matcher {
	transports := map[string]*matchv3.Matcher_OnMatch{}
	var tls []assignment
	for _, a := range list {
		if a.connections == plainConnections {
			transports["raw_buffer"] = a.action(p, peers)
		} else {
			tls = append(tls, a)
		}
	}
	if len(tls) == 0 {
		return &matchv3.Matcher{OnNoMatch: transports["raw_buffer"]}
	}
	transports["tls"] = nested(byServerName(p, tls, peers))
	return &matchv3.Matcher{MatcherType: &matchv3.Matcher_MatcherTree_{MatcherTree: &matchv3.Matcher_MatcherTree{
		Input:    p.MatcherExtension("transport", &inputv3.TransportProtocolInput{}),
		TreeType: &matchv3.Matcher_MatcherTree_ExactMatchMap{ExactMatchMap: &matchv3.Matcher_MatcherTree_MatchMap{Map: transports}},
	}}}
}

// byServerName prefers an exact name to a wildcard. Envoy converts the client's name to lower case.
func byServerName(p *wire.Packer, list []assignment, peers peerGroup) *matchv3.Matcher {
	m, names := &matchv3.Matcher{}, &matchv3.ServerNameMatcher{}
	for _, a := range list {
		if a.connections == everyServerName {
			m.OnNoMatch = a.action(p, peers)
			continue
		}
		name := &matchv3.ServerNameMatcher_DomainMatcher{Domains: []string{a.connections}, OnMatch: a.action(p, peers)}
		names.DomainMatchers = append(names.DomainMatchers, name)
	}
	if len(names.GetDomainMatchers()) > 0 {
		m.MatcherType = &matchv3.Matcher_MatcherTree_{MatcherTree: &matchv3.Matcher_MatcherTree{
			Input:    p.MatcherExtension("server-name", &inputv3.ServerNameInput{}),
			TreeType: &matchv3.Matcher_MatcherTree_CustomMatch{CustomMatch: p.MatcherExtension("server-names", names)},
		}}
	}
	return m
}

func nested(m *matchv3.Matcher) *matchv3.Matcher_OnMatch {
	return &matchv3.Matcher_OnMatch{OnMatch: &matchv3.Matcher_OnMatch_Matcher{Matcher: m}}
}
