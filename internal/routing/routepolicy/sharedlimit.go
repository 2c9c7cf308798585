package routepolicy

import (
	"slices"

	"aether.io/aether/internal/envoy/stage"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/policy"
)

// ReasonLimitNotShared marks the warning about a shared rate limit that each proxy counts separately.
const ReasonLimitNotShared = "LimitNotShared"

// HasLimitStore reports whether the installation has a store for shared rate limits.
func (e Env) HasLimitStore() bool { return e.config.HasLimitStore }

// recordUnshared records a route whose arranged chains have no stage left to count a shared limit.
func (p *Policies) recordUnshared(c *incremental.Node, route object.Key, policies []effective, arranged []stage.Chain) {
	if !slices.ContainsFunc(arranged, stage.Chain.OmitsSharedCounter) {
		return
	}
	for _, e := range policies {
		if slices.ContainsFunc(e.Chains, stage.Chain.EndsWithSharedCounter) {
			p.unshared.Put(c, e.Policy, route, none{})
		}
	}
}

// unsharedLimits returns the warning about the routes of [Policies.recordUnshared], if there are any.
func (p *Policies) unsharedLimits(c *incremental.Node, k object.Key) []condition.Problem {
	routes := key.Sorted(p.unshared.All(c, k), object.Key.Compare)
	if len(routes) == 0 {
		return nil
	}
	return []condition.Problem{condition.Problemf(ReasonLimitNotShared,
		"%s has too many checks and limits to share them all, so each proxy counts a shared rate limit separately; remove one of them",
		policy.Target{Object: routes[0]}).At("spec.rateLimits")}
}
