package nginx

import (
	"aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/routing/httprule"
	"aether.io/aether/internal/routing/ingress/expansion"
)

// wwwRedirect returns the rules of a host that only redirects to origin. It has none of the settings of that host.
func (e *expander) wwwRedirect(at expansion.Site, origin string) []expansion.Rule {
	l := &location{ingress: e.ingress, name: expansion.AliasRule, rank: httprule.Rank{expansion.DefaultClass}}
	x := &run{expander: e, site: at, origin: origin, server: &Server{}, first: l}
	redirect := func(path route.ChangeKind) func(state) {
		return func(s state) {
			to := &route.Redirect{Host: origin, Status: 308, Path: route.PathChange{Kind: path}}
			x.emit(s, expansion.Rule{Filters: route.Filters{Redirect: to}, Policies: expansion.Policies{AnswersFirst: true}})
		}
	}
	x.budget += 5 * stepsPerRule // two block lists, two redirects and their conditions
	x.denyFirst(state{at: l}, func(s state) {
		if at.Portable {
			redirect(route.KeepPath)(s)
		} else {
			x.ifHeader(s, endsWithSlash(), redirect(route.TrimSlash), redirect(route.KeepPath))
		}
	})
	return x.rules
}
