package stage

import (
	"fmt"
	"slices"

	headersv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/header_mutation/v3"
	limitv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/local_ratelimit/v3"
	rbacv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/rbac/v3"

	"aether.io/aether/internal/envoy/wire"
)

// interchangeable reports whether the stage's composite filter can run the chains of the other such stages.
// The listeners of 0.2.0 have all of these, so a new stage must not be added between them.
func (s Stage) interchangeable() bool { return Address <= s && s <= Limit }

// mayPause reports whether a filter can pause a request. That is assumed of every filter that is not listed,
// because Envoy would skip the filters behind it.
func mayPause(filter wire.Message) bool {
	switch filter.(type) {
	case *rbacv3.RBAC, *headersv3.HeaderMutation, *limitv3.LocalRateLimit:
		return false
	}
	return true
}

// Arrange fits the named chains of several policies into the stages, so that they run in the given order and
// each stage has at most one (ADR 0060). It joins chains and moves them between the stages from [Address] to
// [Limit]. It returns false if too many of them can pause a request.
//
// The chains of the other stages must be in the order of their stages. Those of [Content] must not pause a request.
func Arrange(chains []Chain) ([]Chain, bool) {
	chains, err := guardBuffer(chains)
	if err != nil {
		return nil, false
	}
	for i := 1; i < len(chains); i++ {
		if chains[i-1].Stage >= chains[i].Stage {
			// A stateful chain that is joined no longer shares its state with rules that have other policies.
			if out, fits := place(join(chains, false)); fits {
				return out, true
			}
			if out, fits := place(join(keepSharedCounters(chains), true)); fits {
				return out, true
			}
			return place(join(chains, true))
		}
	}
	return chains, true
}

// join merges each chain into the next, where that is safe. It joins stateful chains of interchangeable stages
// only if stateful is set.
func join(chains []Chain, stateful bool) []Chain {
	out := []Chain{chains[0]}
	for _, next := range chains[1:] {
		last := &out[len(out)-1]
		joinable := last.Stage == next.Stage && (last.Stage == Content || !last.pauses)
		if last.Stage.interchangeable() {
			joinable = next.Stage.interchangeable() && !last.pauses && (stateful || !last.Stateful && !next.Stateful)
		}
		if !joinable {
			out = append(out, next)
			continue
		}
		next.Name = last.qualifiedName() + "+" + next.Name
		next.Stateful, next.Footprint = next.Stateful || last.Stateful, next.Footprint+last.Footprint
		next.filters = slices.Concat(last.filters, next.filters)
		next.Advisory = next.Advisory && last.Advisory
		next.small = next.small && last.small
		*last = next
	}
	return out
}

// place gives each chain the stage that is nearest to its own and keeps the order. It modifies chains.
func place(chains []Chain) ([]Chain, bool) {
	var movable []*Chain
	for i := range chains {
		if chains[i].Stage.interchangeable() {
			movable = append(movable, &chains[i])
		} else if i > 0 && chains[i-1].Stage == chains[i].Stage {
			return nil, false
		}
	}
	if len(movable) > int(Limit-Address)+1 {
		return nil, false
	}
	free := Address
	for i, c := range movable {
		latest := Limit - Stage(len(movable)-1-i)
		if at := min(max(c.Stage, free), latest); at != c.Stage {
			c.Name, c.Stage = c.qualifiedName(), at
		}
		free = c.Stage + 1
	}
	return chains, true
}

// qualifiedName identifies the chain among those of all stages.
func (c Chain) qualifiedName() string { return fmt.Sprintf("%s#%d", c.Name, c.Stage) }
