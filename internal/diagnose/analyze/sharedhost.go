package analyze

import (
	"aether.io/aether/internal/diagnose/analyze/code"
	"aether.io/aether/internal/routing/route"
)

// lintSharedHosts reports the routes that lack an access check of a route of the other kind on their hostname.
func (a *analysis) lintSharedHosts() {
	for k := range a.routes {
		for _, cause := range a.statuses[k].Causes {
			if cause.Reason == route.ReasonPoliciesDiffer {
				a.report(k, code.PoliciesDiffer, cause.Path, "%s", cause.Message)
			}
		}
	}
}
