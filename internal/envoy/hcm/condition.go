package hcm

import (
	matchv3 "github.com/cncf/xds/go/xds/type/matcher/v3"
	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	matchingv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/common/matching/v3"
	actionv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/common/matcher/action/v3"
	compositev3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/composite/v3"

	"aether.io/aether/internal/envoy/wire"
)

type predicate = matchv3.Matcher_MatcherList_Predicate

// onlyIf wraps a filter so that Envoy skips it for requests that do not meet the condition.
func onlyIf(p *wire.Packer, condition *predicate, name string, filter wire.Message) *matchingv3.ExtensionWithMatcher {
	skip := &matchv3.Matcher_OnMatch{OnMatch: &matchv3.Matcher_OnMatch_Action{Action: p.MatcherExtension("skip", &actionv3.SkipFilter{})}}
	return &matchingv3.ExtensionWithMatcher{ExtensionConfig: p.Extension(name, filter), XdsMatcher: wire.When(wire.Not(condition), skip)}
}

// createIf returns a matcher for a composite filter. Unlike with onlyIf, Envoy creates the filters only once the
// condition is met. A response passes them in reverse order.
func createIf(p *wire.Packer, condition *predicate, filters ...*corev3.TypedExtensionConfig) *matchv3.Matcher {
	action := &compositev3.ExecuteFilterAction{FilterChain: &compositev3.FilterChainConfiguration{TypedConfig: filters}}
	return wire.When(condition, &matchv3.Matcher_OnMatch{OnMatch: &matchv3.Matcher_OnMatch_Action{Action: p.MatcherExtension("create", action)}})
}

// pseudoHeader matches requests by the value of a pseudo-header. name omits the colon.
func pseudoHeader(p *wire.Packer, name string, value *matchv3.StringMatcher) *predicate {
	return p.HasHeader(name, ":"+name, value)
}

// methodIn matches requests that have one of the methods.
func methodIn(p *wire.Packer, methods ...string) *predicate {
	var list []*predicate
	for _, method := range methods {
		list = append(list, pseudoHeader(p, "method", &matchv3.StringMatcher{MatchPattern: &matchv3.StringMatcher_Exact{Exact: method}}))
	}
	return wire.AnyOf(list...)
}
