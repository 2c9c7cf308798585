package httprule

import (
	"slices"

	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/key"
)

// OnGateway adapts the rules to a Gateway's HTTP settings. It warns of matches that no request can
// satisfy, and keeps a rule's idle timeout only if it is longer than the Gateway's. Otherwise a short
// request timeout would close quiet WebSockets.
//
// Sessions do not return to a backend without endpoints. hasEndpoints is called only for backends with sessions.
func (s Set) OnGateway(gw hcm.Config, hasEndpoints func(key.Service) bool) Set {
	var empty []string
	for _, k := range s.pinned {
		if !hasEndpoints(k) {
			empty = append(empty, k.Cluster())
		}
	}
	s.Matches, s.Warnings = slices.Clone(s.Matches), slices.Clip(s.Warnings) // Gateways share the original
	for i := range s.Matches {
		m := &s.Matches[i]
		m.unpin(empty)
		if m.IdleTimeout <= gw.StreamIdleTimeout {
			m.IdleTimeout = 0
		}
		for _, h := range m.Headers {
			if why := gw.Unmatchable(h.Name, h.Value, h.Regex); why != "" {
				warning := condition.Problemf(ReasonUnreachableMatch, "header %q never matches: %s", h.Name, why)
				s.Warnings = append(s.Warnings, warning.At("spec.rules[%d].matches[%d].headers", m.Rule, m.Index))
			}
		}
	}
	return s
}
