package trace

import (
	"slices"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/envoy/route"
	envoystage "aether.io/aether/internal/envoy/stage"
)

// noteInspections describes the firewall and the processor that a policy gives a rule.
func (a *attempt) noteInspections(p route.AppliedPolicy, rule selectedRule) {
	policy, is := a.sourceOf(p, rule).Policy.(*configv1.InspectionPolicy)
	if !is {
		return
	}
	name, spec := policyName(p), policy.Spec
	if p.RedirectsFirst {
		a.note("the rule only redirects to HTTPS, so %s inspects nothing here", name)
	}
	switch {
	case spec.Firewall == nil || slices.Contains(p.Omitted, "firewall"):
	case spec.Firewall.Mode == configv1.FirewallDisabled:
		a.note("%s turns the firewall off", name)
	case spec.Firewall.Mode == configv1.FirewallAudit:
		a.note("the firewall of %s only reports attacks", name)
	default:
		a.note("the firewall of %s may reject the request; its decision is unknown", name)
	}
	switch {
	case spec.Processor == nil || slices.Contains(p.Omitted, "processor"):
	case spec.Processor.Disabled:
		a.note("%s turns the processor off", name)
	case !slices.ContainsFunc(rule.Chains, func(c envoystage.Chain) bool { return c.Stage == envoystage.Process }):
		a.note("the processor of %s is skipped: %s", name, a.policyProblem(p.Policy))
	default:
		a.callProcessor(p, spec.Processor)
	}
}
