package routing

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	configv1 "aether.io/aether/api/config/v1"
)

func (g *generator) inspectionPolicy(m metav1.ObjectMeta) *configv1.InspectionPolicy {
	auth := g.authPolicy(m).Spec
	spec := configv1.InspectionPolicySpec{TargetRefs: auth.TargetRefs, Binding: auth.Binding}
	spec.Firewall = maybe(g, configv1.Firewall{Mode: pick(g, configv1.FirewallEnforce, configv1.FirewallAudit, configv1.FirewallDisabled, "garbage")})
	if auth.External != nil {
		spec.Processor = &configv1.Processor{BackendRef: auth.External.BackendRef, Request: pick(g, "", configv1.ProcessBufferedBody), FailOpen: g.IntN(2) == 0}
	}
	return &configv1.InspectionPolicy{ObjectMeta: m, Spec: spec}
}
