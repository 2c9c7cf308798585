package trafficpolicy

import (
	"slices"

	trafficv1 "aether.io/aether/api/config/v1/traffic"
	"aether.io/aether/internal/envoy/traffic"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/routepolicy"
)

// addLimitStore requests the store for a policy with shared limits, or warns that there is none.
func addLimitStore(e *routepolicy.Effect, limits []trafficv1.RateLimit, env routepolicy.Env) {
	i := slices.IndexFunc(limits, func(l trafficv1.RateLimit) bool { return l.Shared })
	if i < 0 {
		return
	}
	if !env.HasLimitStore() {
		warning := condition.Problemf(routepolicy.ReasonLimitNotShared, "without the Helm value rateLimitStore.address, each proxy counts a shared rate limit separately")
		e.Warnings = append(e.Warnings, warning.At("spec.rateLimits[%d].shared", i))
		return
	}
	// The settings depend on the scope, so package translate supplies them.
	placeholder, err := traffic.LimitStore{}.Resource()
	e.Invalid = e.Invalid.And(invalid("spec.rateLimits", err))
	e.Resources = append(e.Resources, placeholder)
}
