package routepolicy

import (
	"slices"

	"aether.io/aether/internal/routing/httprule"
)

// answersFirst reports whether a match skips [Kind.AfterAnswer]. A match with a backend never does.
func (s Site) answersFirst(m *httprule.Match) bool {
	return s.AnswersFirst != nil && s.AnswersFirst(m.Rule) && len(m.Clusters()) == 0
}

// replacesAnswer reports whether an inherited policy has a response of its own, which needs all checks.
func (e effective) replacesAnswer() bool {
	return !e.Inline && (e.Action.Direct != nil || len(e.Action.Redirects) > 0)
}

// afterAnswer returns the settings of a policy that a rule skips if it answers first. Alternatives stay together,
// because the remaining ones would become mandatory.
func (r resolver) afterAnswer(e effective) (skipped fieldSet) {
	if e.Binding || e.Inline || e.Alternatives || !e.usable() {
		return 0
	}
	for i, f := range r.schema.fields {
		if slices.Contains(r.kind.AfterAnswer, f.name) {
			skipped |= 1 << i
		}
	}
	return skipped & e.Fields
}
