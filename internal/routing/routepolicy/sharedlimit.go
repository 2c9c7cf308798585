package routepolicy

import (
	"slices"

	"aether.io/aether/internal/envoy/stage"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/httprule"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/policy"
)

// ReasonLimitNotShared marks the warning about a shared rate limit that each proxy counts separately.
const ReasonLimitNotShared = "LimitNotShared"

// ReasonAnswersNotShared marks the remark about redirects and direct responses, which each proxy counts separately.
const ReasonAnswersNotShared = "AnswersNotShared"

// HasLimitStore reports whether the installation has a store for shared rate limits.
func (e Env) HasLimitStore() bool { return e.config.HasLimitStore }

// recordUnshared records a route whose arranged chains have no stage left to count a shared limit.
func (p *Policies) recordUnshared(c *incremental.Node, route object.Key, policies []effective, arranged []stage.Chain) {
	if !slices.ContainsFunc(arranged, stage.Chain.OmitsSharedCounter) {
		return
	}
	for _, e := range policies {
		if e.sharesLimit() {
			p.unshared.Put(c, e.Policy, route, none{})
		}
	}
}

func (e effective) sharesLimit() bool {
	return slices.ContainsFunc(e.Chains, stage.Chain.EndsWithSharedCounter)
}

// recordAnswers records a route that answers requests itself under a shared limit. Envoy calls a rate limit service
// only for a request with a backend. Redirects to HTTPS are left out, because nearly every Gateway has them.
func (a *application) recordAnswers(m *httprule.Match, p plan) {
	answers := m.Direct != nil || m.Redirect != nil || len(p.action.Redirects) > 0
	if !answers || a.at.redirectsToHTTPS(m) {
		return
	}
	for _, e := range p.policies {
		if e.sharesLimit() {
			a.policies.answering.Put(a.node, e.Policy, a.at.Route, none{})
		}
	}
}

// unsharedLimits returns the remarks about the routes of [Policies.recordUnshared] and [application.recordAnswers].
func (p *Policies) unsharedLimits(c *incremental.Node, k object.Key) []condition.Problem {
	var remarks []condition.Problem
	crowded := key.Sorted(p.unshared.All(c, k), object.Key.Compare)
	if len(crowded) > 0 {
		remarks = append(remarks, condition.Problemf(ReasonLimitNotShared,
			"%s has too many checks and limits to share them all, so each proxy counts a shared rate limit separately; remove one of them",
			policy.Target{Object: crowded[0]}).At("spec.rateLimits"))
	}
	answering := key.Sorted(p.answering.All(c, k), object.Key.Compare)
	if len(answering) > 0 {
		remarks = append(remarks, condition.Problemf(ReasonAnswersNotShared,
			"each proxy counts redirects and direct responses separately, such as those of %s; only requests to a backend share the limit",
			policy.Target{Object: answering[0]}).At("spec.rateLimits"))
	}
	return remarks
}
