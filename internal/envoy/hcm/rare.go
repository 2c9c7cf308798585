package hcm

import (
	matchv3 "github.com/cncf/xds/go/xds/type/matcher/v3"

	"aether.io/aether/internal/envoy/wire"
	"aether.io/aether/internal/model/mesh"
)

// rareFilter is the name of the filter for early responses and for the failures of a peer's Envoy. They share a filter,
// because each filter adds 2% to the CPU time of a request.
const rareFilter = "aether.rare"

// rareResponses returns the matcher of a Gateway's rareFilter.
func (c Config) rareResponses(p *wire.Packer) *matchv3.Matcher {
	if c.QUIC {
		return createIf(p, hasPeerFailure(p), savePeerFailure(p))
	}
	return earlyOrFailed(p, hasPeerFailure(p))
}

// rareResponses returns the matcher of a pod's rareFilter.
func (p Pod) rareResponses(pack *wire.Packer) *matchv3.Matcher {
	if p.Inbound || p.Egress {
		return lingerIfEarly(pack)
	}
	isRetriable := pack.HasResponseHeader(mesh.RetriableHeader, wire.MatcherRegex(`\C*`))
	return earlyOrFailed(pack, wire.AnyOf(hasPeerFailure(pack), isRetriable))
}

func earlyOrFailed(p *wire.Packer, failed *predicate) *matchv3.Matcher {
	m := lingerIfEarly(p, savePeerFailure(p)) // a failure can be early too
	m.OnNoMatch = &matchv3.Matcher_OnMatch{OnMatch: &matchv3.Matcher_OnMatch_Matcher{Matcher: createIf(p, failed, savePeerFailure(p))}}
	return m
}
