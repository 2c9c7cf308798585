package stage

import (
	"slices"

	matchv3 "github.com/cncf/xds/go/xds/type/matcher/v3"
	compositev3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/composite/v3"
	"google.golang.org/protobuf/types/known/anypb"

	"aether.io/aether/internal/envoy/wire"
)

// LoneFilterName is the name of the HTTP filter that runs a route's chains, if all are [Chain.Small].
const LoneFilterName = FilterName + ".lone"

// LoneFilter returns the configuration of the filter [LoneFilterName]. Routes enable it.
func LoneFilter() *compositev3.Composite { return &compositev3.Composite{} }

// Small declares that a chain of the stage [Content] or [Buffer] has no state, and that each route can afford a copy.
// A route without other chains then holds it itself, which saves its scope and its requests the cost of the stages.
// Listeners before [Revision] 2 skip such a chain, so it must not restrict access.
func (c Chain) Small() Chain {
	c.small = c.Stage == Content || c.Stage == Buffer
	return c
}

func isLone(chains []Chain) bool {
	return len(chains) > 0 && !slices.ContainsFunc(chains, func(c Chain) bool { return !c.small })
}

// selectLone joins the chains. Only the last can have a condition, or pause a request.
func selectLone(chains []Chain) (map[string]*anypb.Any, error) {
	var p wire.Packer
	var action *matchv3.Matcher_OnMatch
	var earlier []packedFilter
	for _, c := range chains {
		c.filters = slices.Concat(earlier, c.filters)
		action = c.orElse(&p, action)
		earlier = c.filters
	}
	config := p.Pack(&compositev3.CompositePerRoute{Matcher: unlessUpgrade(&p, action)})
	return map[string]*anypb.Any{LoneFilterName: config}, p.Err()
}
