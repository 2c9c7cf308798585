package analyze

import (
	"cmp"
	"encoding/json"
	"slices"

	corev1 "k8s.io/api/core/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/diagnose/analyze/code"
	"aether.io/aether/internal/model/object"
)

// lintPrunedChecks compares a stored policy with kubectl's annotation, which keeps the fields that an older CRD drops.
func (a *analysis) lintPrunedChecks(k object.Key, o *configv1.AuthPolicy) {
	var applied configv1.AuthPolicy
	err := json.Unmarshal([]byte(o.Annotations[corev1.LastAppliedConfigAnnotation]), &applied)
	if err != nil {
		return
	}
	const message = "the policy lacks %s, which it had in the last kubectl apply; upgrade the CRDs, and apply the policy again"
	if applied.Spec.APIKey != nil && o.Spec.APIKey == nil {
		a.report(k, code.AuthPolicyPruned, "spec", message, "apiKey")
	}
	extended := func(e *configv1.ExternalAuth) bool { return e != nil && len(e.ContextExtensions) > 0 }
	if extended(applied.Spec.External) && !extended(o.Spec.External) {
		a.report(k, code.AuthPolicyPruned, "spec", message, "external.contextExtensions")
	}
	if matchesClaims(&applied.Spec) && !matchesClaims(&o.Spec) {
		a.report(k, code.AuthPolicyPruned, "spec", message, "the match of a required claim")
	}
}

func matchesClaims(spec *configv1.AuthPolicySpec) bool {
	claims := slices.Concat(cmp.Or(spec.JWT, &configv1.JWTAuth{}).RequiredClaims, cmp.Or(spec.OIDC, &configv1.OIDCAuth{}).RequiredClaims)
	return slices.ContainsFunc(claims, func(c configv1.JWTRequiredClaim) bool { return c.Match != "" })
}
