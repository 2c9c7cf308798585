package routepolicy

import (
	"cmp"
	"slices"

	"aether.io/aether/internal/envoy/stage"
)

// chains returns the filters of a rule's policies, or false if they do not fit into the stages.
func (s Site) chains(policies []effective, inspections []stage.Chain) ([]stage.Chain, bool) {
	type ranked struct {
		stage.Chain
		of *effective
	}
	var all []ranked
	for i := range policies {
		e := &policies[i]
		for _, chain := range e.Chains {
			if chain.Stateful {
				chain.Name += "|" + s.Route.String()
				if e.Target == s.Route && e.Section != "" {
					chain.Name += "/" + e.Section
				}
			}
			all = append(all, ranked{chain, e})
		}
	}
	// Merged policies share a stage in the order of their last fields.
	slices.SortStableFunc(all, func(a, b ranked) int {
		return cmp.Or(cmp.Compare(a.of.layer, b.of.layer), cmp.Compare(a.Stage, b.Stage), cmp.Compare(a.of.applied(), b.of.applied()))
	})
	var list, others []stage.Chain
	checks := map[int]*effective{}
	for _, r := range all {
		if !r.of.Restricts {
			others = append(others, r.Chain)
		}
	}
	for _, r := range all {
		if r.of.Restricts { // each other chain precedes the first check of a later stage
			for len(others) > 0 && others[0].Stage < r.Stage {
				list, others = append(list, others[0]), others[1:]
			}
			checks[len(list)] = r.of
			list = append(list, r.Chain)
		}
	}
	others = append(others, inspections...)
	slices.SortStableFunc(others, func(a, b stage.Chain) int { return cmp.Compare(a.Stage, b.Stage) })
	return stage.Arrange(s.withOuterChains(append(list, others...), checks, policies))
}

// lastCheck returns the most specific policy of the last layer that restricts access. There must be one.
func lastCheck(policies []effective) (last *effective) {
	for i := range policies {
		if e := &policies[i]; e.Restricts && (last == nil || e.layer > last.layer) {
			last = e
		}
	}
	return last
}
