package mesh

import (
	"strconv"

	xdscorev3 "github.com/cncf/xds/go/xds/core/v3"
	matchv3 "github.com/cncf/xds/go/xds/type/matcher/v3"

	"aether.io/aether/internal/envoy/wire"
)

type (
	input     = xdscorev3.TypedExtensionConfig
	predicate = matchv3.Matcher_MatcherList_Predicate
	rule      = matchv3.Matcher_MatcherList_FieldMatcher
)

func matcherList(rules ...*rule) *matchv3.Matcher {
	if len(rules) == 0 {
		return &matchv3.Matcher{}
	}
	return &matchv3.Matcher{MatcherType: &matchv3.Matcher_MatcherList_{MatcherList: &matchv3.Matcher_MatcherList{Matchers: rules}}}
}

func each[T any](values []T, to func(T) *predicate) (list []*predicate) {
	for _, v := range values {
		list = append(list, to(v))
	}
	return list
}

func (b *builder) rule(when *predicate, chain string) *rule {
	return &rule{Predicate: when, OnMatch: b.UseChain(chain)}
}

// noneOf returns nil, which is always true, for an empty list.
func noneOf(list []*predicate) *predicate {
	if len(list) == 0 {
		return nil
	}
	return wire.Not(wire.AnyOf(list...))
}

func exact(value string) *matchv3.StringMatcher {
	return &matchv3.StringMatcher{MatchPattern: &matchv3.StringMatcher_Exact{Exact: value}}
}

func anyCase(value string) *matchv3.StringMatcher {
	m := exact(value)
	m.IgnoreCase = true
	return m
}

func isPort(in *input, port uint32) *predicate {
	return wire.Matches(in, exact(strconv.Itoa(int(port))))
}
