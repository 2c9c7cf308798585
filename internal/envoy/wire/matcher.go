package wire

import (
	"cmp"
	"net/netip"
	"slices"

	xdscorev3 "github.com/cncf/xds/go/xds/core/v3"
	matchv3 "github.com/cncf/xds/go/xds/type/matcher/v3"
	ipv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/matching/input_matchers/ip/v3"
	inputv3 "github.com/envoyproxy/go-control-plane/envoy/type/matcher/v3"
	"google.golang.org/protobuf/types/known/anypb"
	"google.golang.org/protobuf/types/known/wrapperspb"
)

// UseChain returns the action of a listener's matcher that selects a filter chain.
func (p *Packer) UseChain(chain string) *matchv3.Matcher_OnMatch {
	name, err := anypb.New(wrapperspb.String(chain))
	p.Check(err)
	return &matchv3.Matcher_OnMatch{OnMatch: &matchv3.Matcher_OnMatch_Action{Action: &xdscorev3.TypedExtensionConfig{Name: chain, TypedConfig: name}}}
}

// Predicate is a condition of a matcher.
type Predicate = matchv3.Matcher_MatcherList_Predicate

// AllOf is true if every predicate is. It takes and returns nil for a predicate that is always true, as an empty list is.
func AllOf(list ...*Predicate) *Predicate {
	list = slices.DeleteFunc(list, func(p *Predicate) bool { return p == nil })
	if len(list) < 2 {
		return cmp.Or(list...)
	}
	return &Predicate{MatchType: &matchv3.Matcher_MatcherList_Predicate_AndMatcher{
		AndMatcher: &matchv3.Matcher_MatcherList_Predicate_PredicateList{Predicate: list},
	}}
}

// AnyOf is true if one of the predicates is. As for [AllOf], nil and an empty list are always true.
func AnyOf(list ...*Predicate) *Predicate {
	switch {
	case slices.Contains(list, nil):
		return nil
	case len(list) < 2:
		return cmp.Or(list...)
	}
	return &Predicate{MatchType: &matchv3.Matcher_MatcherList_Predicate_OrMatcher{
		OrMatcher: &matchv3.Matcher_MatcherList_Predicate_PredicateList{Predicate: list},
	}}
}

// Not negates a predicate, which must not be nil.
func Not(p *Predicate) *Predicate {
	return &Predicate{MatchType: &matchv3.Matcher_MatcherList_Predicate_NotMatcher{NotMatcher: p}}
}

// HasHeader is true if a request has a header with a matching value. name is that of the matcher's input.
func (p *Packer) HasHeader(name, header string, value *matchv3.StringMatcher) *Predicate {
	return Matches(p.MatcherExtension(name, &inputv3.HttpRequestHeaderMatchInput{HeaderName: header}), value)
}

// HasResponseHeader is like HasHeader for a response. It postpones the decision until the response starts.
func (p *Packer) HasResponseHeader(header string, value *matchv3.StringMatcher) *Predicate {
	return Matches(p.MatcherExtension(header, &inputv3.HttpResponseHeaderMatchInput{HeaderName: header}), value)
}

// Matches is true if an input has a matching value.
func Matches(input *xdscorev3.TypedExtensionConfig, value *matchv3.StringMatcher) *Predicate {
	return &Predicate{MatchType: &matchv3.Matcher_MatcherList_Predicate_SinglePredicate_{
		SinglePredicate: &matchv3.Matcher_MatcherList_Predicate_SinglePredicate{
			Input: input, Matcher: &matchv3.Matcher_MatcherList_Predicate_SinglePredicate_ValueMatch{ValueMatch: value},
		},
	}}
}

// When returns a matcher with one rule.
func When(condition *Predicate, next *matchv3.Matcher_OnMatch) *matchv3.Matcher {
	return &matchv3.Matcher{MatcherType: &matchv3.Matcher_MatcherList_{MatcherList: &matchv3.Matcher_MatcherList{
		Matchers: []*matchv3.Matcher_MatcherList_FieldMatcher{{Predicate: condition, OnMatch: next}},
	}}}
}

// InRanges returns a predicate that is true if one of the ranges contains an address. There must be at least one range.
func (p *Packer) InRanges(address *xdscorev3.TypedExtensionConfig, ranges []netip.Prefix, statPrefix string) *Predicate {
	match := p.MatcherExtension("ranges", &ipv3.Ip{StatPrefix: statPrefix, CidrRanges: Ranges(ranges)})
	return &Predicate{MatchType: &matchv3.Matcher_MatcherList_Predicate_SinglePredicate_{
		SinglePredicate: &matchv3.Matcher_MatcherList_Predicate_SinglePredicate{
			Input:   address,
			Matcher: &matchv3.Matcher_MatcherList_Predicate_SinglePredicate_CustomMatch{CustomMatch: match},
		},
	}}
}

// MatcherRegex matches the values that an RE2 pattern matches as a whole.
func MatcherRegex(pattern string) *matchv3.StringMatcher {
	return &matchv3.StringMatcher{MatchPattern: &matchv3.StringMatcher_SafeRegex{SafeRegex: &matchv3.RegexMatcher{
		EngineType: &matchv3.RegexMatcher_GoogleRe2{GoogleRe2: &matchv3.RegexMatcher_GoogleRE2{}}, Regex: pattern,
	}}}
}
