package mesh

import (
	"strconv"

	xdscorev3 "github.com/cncf/xds/go/xds/core/v3"
	matchv3 "github.com/cncf/xds/go/xds/type/matcher/v3"
	"google.golang.org/protobuf/types/known/anypb"
	"google.golang.org/protobuf/types/known/wrapperspb"
)

type (
	predicate = matchv3.Matcher_MatcherList_Predicate
	rule      = matchv3.Matcher_MatcherList_FieldMatcher
)

func matcherList(rules ...*rule) *matchv3.Matcher {
	return &matchv3.Matcher{MatcherType: &matchv3.Matcher_MatcherList_{MatcherList: &matchv3.Matcher_MatcherList{Matchers: rules}}}
}

func matches(input *xdscorev3.TypedExtensionConfig, m *matchv3.StringMatcher) *predicate {
	return &predicate{MatchType: &matchv3.Matcher_MatcherList_Predicate_SinglePredicate_{
		SinglePredicate: &matchv3.Matcher_MatcherList_Predicate_SinglePredicate{
			Input: input, Matcher: &matchv3.Matcher_MatcherList_Predicate_SinglePredicate_ValueMatch{ValueMatch: m},
		},
	}}
}

func both(a, b *predicate) *predicate {
	return &predicate{MatchType: &matchv3.Matcher_MatcherList_Predicate_AndMatcher{
		AndMatcher: &matchv3.Matcher_MatcherList_Predicate_PredicateList{Predicate: []*predicate{a, b}},
	}}
}

func regex(pattern string) *matchv3.StringMatcher {
	return &matchv3.StringMatcher{MatchPattern: &matchv3.StringMatcher_SafeRegex{SafeRegex: &matchv3.RegexMatcher{
		EngineType: &matchv3.RegexMatcher_GoogleRe2{GoogleRe2: &matchv3.RegexMatcher_GoogleRE2{}}, Regex: pattern,
	}}}
}

func useChain(b *builder, chain string) *matchv3.Matcher_OnMatch {
	name, err := anypb.New(wrapperspb.String(chain))
	b.Check(err)
	return &matchv3.Matcher_OnMatch{OnMatch: &matchv3.Matcher_OnMatch_Action{Action: &xdscorev3.TypedExtensionConfig{Name: chain, TypedConfig: name}}}
}

func (b *builder) rule(when *predicate, chain string) *rule {
	return &rule{Predicate: when, OnMatch: useChain(b, chain)}
}

func not(p *predicate) *predicate {
	return &predicate{MatchType: &matchv3.Matcher_MatcherList_Predicate_NotMatcher{NotMatcher: p}}
}

func exact(value string) *matchv3.StringMatcher {
	return &matchv3.StringMatcher{MatchPattern: &matchv3.StringMatcher_Exact{Exact: value}}
}

func isPort(input *xdscorev3.TypedExtensionConfig, port uint32) *predicate {
	return matches(input, exact(strconv.Itoa(int(port))))
}
