package stage

import (
	"errors"
	"slices"
	"strings"

	xdscorev3 "github.com/cncf/xds/go/xds/core/v3"
	matchv3 "github.com/cncf/xds/go/xds/type/matcher/v3"
	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	inputv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/matching/common_inputs/network/v3"
	runtimev3 "github.com/envoyproxy/go-control-plane/envoy/extensions/matching/input_matchers/runtime_fraction/v3"
	typev3 "github.com/envoyproxy/go-control-plane/envoy/type/v3"

	"aether.io/aether/internal/envoy/wire"
)

// Filters whose names have these prefixes run only on proxies with, or only on those without, an auth service.
const (
	servicePrefix  = "service."
	fallbackPrefix = "fallback."
)

// NewWithFallback is like [New], except that proxies of version 0.2.0 run the fallback instead, because they have
// no auth service (ADR 0061). One of the lists may be empty.
func NewWithFallback(s Stage, filters, fallback []wire.Message) (Chain, error) {
	if slices.Equal(filters, fallback) {
		return New(s, filters...)
	}
	c := Chain{Stage: s}
	err := errors.Join(c.addVariant(servicePrefix, filters), c.addVariant(fallbackPrefix, fallback))
	return c, err
}

func (c *Chain) addVariant(prefix string, filters []wire.Message) error {
	if len(filters) == 0 {
		return nil
	}
	variant, err := New(c.Stage, filters...)
	for _, f := range variant.filters {
		f.name = prefix + f.name
		c.filters = append(c.filters, f)
	}
	c.pauses, c.Footprint = c.pauses || variant.pauses, c.Footprint+variant.Footprint
	return err
}

// onMatch returns what the stage's composite filter does for a request that selects the chain.
func (c Chain) onMatch(p *wire.Packer) *matchv3.Matcher_OnMatch {
	without := func(prefix string) []packedFilter {
		return slices.DeleteFunc(slices.Clone(c.filters), func(f packedFilter) bool { return strings.HasPrefix(f.name, prefix) })
	}
	run := func(filters []packedFilter) *matchv3.Matcher_OnMatch {
		return &matchv3.Matcher_OnMatch{OnMatch: &matchv3.Matcher_OnMatch_Action{
			Action: &xdscorev3.TypedExtensionConfig{Name: c.Name, TypedConfig: execute(p, filters)},
		}}
	}
	own, fallback := without(fallbackPrefix), without(servicePrefix)
	if len(own) == len(c.filters) && len(fallback) == len(c.filters) {
		return run(c.filters)
	}
	present, list := hasAuthService(p, c.Stage), &matchv3.Matcher_MatcherList{}
	if len(own) > 0 {
		list.Matchers = append(list.Matchers, &matchv3.Matcher_MatcherList_FieldMatcher{Predicate: present, OnMatch: run(own)})
	}
	if len(fallback) > 0 {
		list.Matchers = append(list.Matchers, &matchv3.Matcher_MatcherList_FieldMatcher{Predicate: wire.Not(present), OnMatch: run(fallback)})
	}
	return &matchv3.Matcher_OnMatch{OnMatch: &matchv3.Matcher_OnMatch_Matcher{Matcher: &matchv3.Matcher{
		MatcherType: &matchv3.Matcher_MatcherList_{MatcherList: list},
	}}}
}

// hasAuthService reads a key of Envoy's runtime. The matcher needs an input, but with 0% or 100% its value is irrelevant.
func hasAuthService(p *wire.Packer, s Stage) *matchv3.Matcher_MatcherList_Predicate {
	fraction := &runtimev3.RuntimeFraction{RuntimeFraction: &corev3.RuntimeFractionalPercent{DefaultValue: &typev3.FractionalPercent{}, RuntimeKey: wire.AuthRuntimeKey}}
	return &matchv3.Matcher_MatcherList_Predicate{MatchType: &matchv3.Matcher_MatcherList_Predicate_SinglePredicate_{
		SinglePredicate: &matchv3.Matcher_MatcherList_Predicate_SinglePredicate{
			Input:   p.MatcherExtension("chain", &inputv3.FilterStateInput{Key: s.key()}),
			Matcher: &matchv3.Matcher_MatcherList_Predicate_SinglePredicate_CustomMatch{CustomMatch: p.MatcherExtension("auth-service", fraction)},
		},
	}}
}
