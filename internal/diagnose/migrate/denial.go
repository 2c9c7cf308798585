package migrate

import (
	"slices"
	"strings"

	"aether.io/aether/internal/envoy/route"
)

// advanceDenials moves a rule that forwards some paths of its location behind the denials by header that follow it.
// ingress-nginx applies its lists of user agents and referrers before any snippet, but the class's snippet has them
// after a rewrite with break. The rule is then also next to the rule into which it can fold.
func (v *virtualHost) advanceDenials(r *rule) {
	if !r.forwards() || len(r.Patterns) == 0 {
		return
	}
	for i := slices.Index(v.rules, r); i+1 < len(v.rules); i++ {
		next := v.rules[i+1]
		if next.site != r.site || next.Path != r.Path || !next.isBlockList() {
			return
		}
		v.rules[i], v.rules[i+1] = next, r
		r.site.ingress.note(Info, r.field(), "blocked user agents and referrers also get 403 on the paths that the snippet rewrites")
	}
}

// isBlockList reports whether a rule denies requests by a header for which its class has a list.
func (r *rule) isBlockList() bool {
	return deref(r.Direct).Status == 403 && slices.ContainsFunc(r.Headers, func(h route.HeaderMatch) bool {
		variable := map[string]string{"user-agent": "$http_user_agent", "referer": "$http_referer"}[h.Name]
		return variable != "" && strings.Contains(r.site.ingress.common, "if ("+variable+" ~ ")
	})
}
