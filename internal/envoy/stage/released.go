package stage

import (
	"errors"
	"slices"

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

// Charged returns a route's chains as the memory quota counts them: none is [Chain.Small], and a small buffer is free.
// A higher estimate would reject routes that fit the quota of 0.3.0.
func Charged(chains []Chain) []Chain {
	var list []Chain
	for _, c := range chains {
		if !c.small || c.Stage != Buffer {
			c.small = false
			list = append(list, c)
		}
	}
	return list
}
