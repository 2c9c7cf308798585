package trace

import (
	"fmt"
	"slices"

	"k8s.io/utils/ptr"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/envoy/route"
	envoystage "aether.io/aether/internal/envoy/stage"
	"aether.io/aether/internal/routing/key"
)

// noteInspections describes the firewall and the processor that a policy gives a rule.
func (a *attempt) noteInspections(p route.AppliedPolicy, rule selectedRule) {
	name, spec := policyName(p), a.inspectionSpec(p, rule)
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
	case !rule.hasProcessor():
		a.note("the processor of %s is skipped: %s", name, a.policyProblem(p.Policy))
	default:
		a.noteProcessor(p.Policy.Namespace, spec.Processor)
	}
}

func (r selectedRule) hasProcessor() bool {
	return slices.ContainsFunc(r.Chains, func(c envoystage.Chain) bool { return c.Stage == envoystage.Process })
}

func (a *attempt) noteProcessor(namespace string, spec *configv1.Processor) {
	empty := a.explainProcessor(namespace, spec)
	switch {
	case empty == "":
		a.note("the processor %s may change or reject the request or its response; its decision is unknown", spec.BackendRef.Name)
	case spec.FailOpen:
		a.note("requests pass without the processor, because its %s", empty)
	}
}

// explainProcessor is [attempt.explainBackend] for the Service of a processor.
func (a *attempt) explainProcessor(namespace string, spec *configv1.Processor) (empty string) {
	ref := spec.BackendRef
	service := key.Service{Service: key.Resolve(namespace, ref.Namespace, ref.Name), Port: uint32(ptr.Deref(ref.Port, 0))}
	return a.explainBackend(service, a.view.Cluster(service).EmptyReason)
}

// processorFailure returns the reason why the processor of a rule fails every request, or "".
func (a *attempt) processorFailure(rule selectedRule) string {
	if !rule.hasProcessor() {
		return ""
	}
	for _, p := range rule.Policies {
		spec := a.inspectionSpec(p, rule).Processor
		if spec == nil || spec.Disabled || spec.FailOpen || slices.Contains(p.Omitted, "processor") {
			continue
		}
		empty := a.explainProcessor(p.Policy.Namespace, spec)
		if empty != "" {
			return fmt.Sprintf("the processor of %s fails: %s", policyName(p), empty)
		}
	}
	return ""
}

// inspectionSpec returns the spec of a policy, which may stand for the annotations of an Ingress.
func (a *attempt) inspectionSpec(p route.AppliedPolicy, rule selectedRule) configv1.InspectionPolicySpec {
	if o, is := a.in.Objects[p.Policy].(*configv1.InspectionPolicy); is {
		return o.Spec
	}
	for _, r := range a.expandedRules(rule.Entry) {
		if r.Firewall != nil {
			return configv1.InspectionPolicySpec{Firewall: r.Firewall}
		}
	}
	return configv1.InspectionPolicySpec{}
}
