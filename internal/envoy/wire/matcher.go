package wire

import (
	"net/netip"

	xdscorev3 "github.com/cncf/xds/go/xds/core/v3"
	matchv3 "github.com/cncf/xds/go/xds/type/matcher/v3"
	ipv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/matching/input_matchers/ip/v3"
	"google.golang.org/protobuf/types/known/anypb"
	"google.golang.org/protobuf/types/known/wrapperspb"
)

// UseChain returns the action of a listener's matcher that selects a filter chain.
func (p *Packer) UseChain(chain string) *matchv3.Matcher_OnMatch {
	name, err := anypb.New(wrapperspb.String(chain))
	p.Check(err)
	return &matchv3.Matcher_OnMatch{OnMatch: &matchv3.Matcher_OnMatch_Action{Action: &xdscorev3.TypedExtensionConfig{Name: chain, TypedConfig: name}}}
}

// InRanges returns a predicate that is true if one of the ranges contains an address. There must be at least one range.
func (p *Packer) InRanges(address *xdscorev3.TypedExtensionConfig, ranges []netip.Prefix, statPrefix string) *matchv3.Matcher_MatcherList_Predicate {
	match := p.MatcherExtension("ranges", &ipv3.Ip{StatPrefix: statPrefix, CidrRanges: Ranges(ranges)})
	return &matchv3.Matcher_MatcherList_Predicate{MatchType: &matchv3.Matcher_MatcherList_Predicate_SinglePredicate_{
		SinglePredicate: &matchv3.Matcher_MatcherList_Predicate_SinglePredicate{
			Input:   address,
			Matcher: &matchv3.Matcher_MatcherList_Predicate_SinglePredicate_CustomMatch{CustomMatch: match},
		},
	}}
}
