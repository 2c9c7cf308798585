// Package inspectionpolicy implements InspectionPolicy. It resolves a policy's references, and converts its spec to
// the settings of the packages firewall and processor.
package inspectionpolicy

import (
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/policy"
	"aether.io/aether/internal/routing/routepolicy"
)

// Kind returns the implementation of the InspectionPolicy kind.
func Kind() routepolicy.Kind {
	return routepolicy.Kind{
		Descriptor: object.Descriptor{
			Kind:         object.InspectionPolicy,
			Resource:     configv1.GroupVersion().WithResource("inspectionpolicies"),
			New:          func() object.Object { return &configv1.InspectionPolicy{} },
			PolicyStatus: func(o object.Object) *gatewayv1.PolicyStatus { return &o.(*configv1.InspectionPolicy).Status },
			Optional:     true,
			FailClosed:   true,
		},
		Targets: func(o object.Object) []gatewayv1.LocalPolicyTargetReferenceWithSectionName {
			return specOf(o).TargetRefs
		},
		References: references,
		Compile:    compile,
	}
}

func specOf(o object.Object) *configv1.InspectionPolicySpec {
	return &o.(*configv1.InspectionPolicy).Spec
}

func references(o object.Object) []policy.Reference {
	p := specOf(o).Processor
	if p == nil || p.Disabled {
		return nil
	}
	return []policy.Reference{routepolicy.BackendReference(backendPath, p.BackendRef)}
}

// compile repeats the CRD's checks of enumerations, because a newer CRD may allow other values.
func compile(o object.Object, env routepolicy.Env) routepolicy.Effect {
	if why := env.Rejection(); why != "" {
		return routepolicy.Effect{Invalid: condition.Problemf(gatewayv1.PolicyReasonInvalid, "%s", why).At("spec")}
	}
	var e routepolicy.Effect
	spec := specOf(o)
	if spec.Firewall == nil && spec.Processor == nil {
		reject(&e, "spec", "set firewall, processor or both")
	}
	if spec.Firewall != nil && spec.Firewall.Mode != configv1.FirewallDisabled {
		addFirewall(&e, spec.Firewall, env)
	}
	if spec.Processor != nil && !spec.Processor.Disabled {
		addProcessor(&e, spec.Processor, env)
	}
	return e
}

// reject records that a field of the policy is invalid.
func reject(e *routepolicy.Effect, path, format string, args ...any) {
	e.Invalid = e.Invalid.And(condition.Problemf(gatewayv1.PolicyReasonInvalid, path+": "+format, args...).At("%s", path))
}
