package inspectionpolicy

import (
	"cmp"

	"k8s.io/utils/ptr"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/envoy/firewall"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/routepolicy"
)

const (
	defaultParanoiaLevel = 1
	defaultBodyLimitKiB  = 128
)

func addFirewall(e *routepolicy.Effect, spec *configv1.Firewall, env routepolicy.Env) {
	s := &firewall.Settings{
		Enforce:       spec.Mode == configv1.FirewallEnforce,
		ParanoiaLevel: int(ptr.Deref(spec.ParanoiaLevel, defaultParanoiaLevel)),
		BodyLimit:     int(ptr.Deref(spec.BodyLimitKiB, defaultBodyLimitKiB)) << 10,
		RejectLarger:  spec.LargerBodies == configv1.FirewallReject,
	}
	for i, rules := range spec.ExcludedRules {
		ids := firewall.Range{int(rules.ID), int(cmp.Or(rules.Through, rules.ID))}
		s.ExcludedRules = append(s.ExcludedRules, ids)
		if ids.HasScoring() {
			warning := condition.Problemf(routepolicy.ReasonExcludesScoring,
				"the rules 901000 to 901999 and 949000 to 949999 compute the score of a request, so excluding one can let every attack pass; exclude the rules that matched instead")
			e.Warnings = append(e.Warnings, warning.At("spec.firewall.excludedRules[%d]", i))
		}
	}
	_, err := s.Chain()
	switch {
	case err != nil:
		reject(e, "spec.firewall", "%v", err)
	case !s.Enforce && spec.Mode != configv1.FirewallAudit:
		reject(e, "spec.firewall.mode", "%q is unknown", spec.Mode)
	case !s.RejectLarger && spec.LargerBodies != "" && spec.LargerBodies != configv1.FirewallInspectPrefix:
		reject(e, "spec.firewall.largerBodies", "%q is unknown", spec.LargerBodies)
	}
	e.Inspection.Firewall = s
	if needed := uint64(max(s.BodyLimit, 0)); needed > env.Limits().BodyBuffer {
		e.Inspection.FirewallBuffer = needed
	}
}
