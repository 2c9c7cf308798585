package stage

import (
	compositev3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/composite/v3"
	"google.golang.org/protobuf/types/known/anypb"

	"aether.io/aether/internal/envoy/wire"
)

// LoneFilterName is the name of the HTTP filter that runs a route's only chain, if that is [Chain.Small].
const LoneFilterName = FilterName + ".lone"

// LoneFilter returns the configuration of the filter [LoneFilterName]. Routes enable it.
func LoneFilter() *compositev3.Composite { return &compositev3.Composite{} }

// Small declares that a chain of the stage [Content] has no state, and that each route can afford a copy. A route
// without other chains then holds it itself, which saves its scope and its requests the cost of the stages.
// Listeners before [Revision] 2 skip such a chain, so it must not restrict access.
func (c Chain) Small() Chain {
	c.small = c.Stage == Content
	return c
}

// InStages returns a route's chains as if none were [Chain.Small].
func InStages(chains []Chain) []Chain {
	if !isLone(chains) {
		return chains
	}
	c := chains[0]
	c.small = false
	return []Chain{c}
}

func isLone(chains []Chain) bool { return len(chains) == 1 && chains[0].small }

func selectLone(c Chain) (map[string]*anypb.Any, error) {
	var p wire.Packer
	config := p.Pack(&compositev3.CompositePerRoute{Matcher: unlessUpgrade(&p, c.onMatch(&p))})
	return map[string]*anypb.Any{LoneFilterName: config}, p.Err()
}
