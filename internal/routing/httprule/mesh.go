package httprule

import (
	"slices"

	"aether.io/aether/internal/routing/condition"
)

// OnService adapts the rules to the mesh, which has no stream idle timeout. A rule's timeout must not add
// one, or it would close quiet WebSockets.
//
// It also removes the settings that the mesh cannot apply. Its clusters always have a retry policy, which
// overrides a backoff, and the session filter would slow down every request of a node (ADR 0062).
func (s Set) OnService() Set {
	s.Matches, s.Warnings = slices.Clone(s.Matches), slices.Clip(s.Warnings)
	ignore := func(m *Match, field string) {
		warning := condition.Problemf(ReasonFieldIgnored, "the field has no effect on a route whose parent is a Service").At("spec.rules[%d].%s", m.Rule, field)
		if !slices.Contains(s.Warnings, warning) {
			s.Warnings = append(s.Warnings, warning)
		}
	}
	for i := range s.Matches {
		m := &s.Matches[i]
		m.IdleTimeout = 0
		if m.Retry != nil && m.Retry.Backoff > 0 {
			m.Retry = new(*m.Retry)
			m.Retry.Backoff = 0
			ignore(m, "retry.backoff")
		}
		if m.Session != nil {
			m.Session = nil
			ignore(m, "sessionPersistence")
		}
	}
	return s
}
