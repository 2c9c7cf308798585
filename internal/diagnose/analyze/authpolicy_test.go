package analyze_test

import (
	"slices"
	"testing"

	"aether.io/aether/internal/diagnose/analyze/code"
)

func TestAClaimThatHasLostItsMatchIsReported(t *testing.T) {
	const applied = `annotations: {kubectl.kubernetes.io/last-applied-configuration: '{"spec": {"jwt": {"requiredClaims": [{"match": "Text"}]}}}'}`
	for match, want := range map[string]bool{"": true, ", match: Text": false} {
		policy := document(aetherAPI, "AuthPolicy", "a", targeting("HTTPRoute", "shop")+
			`jwt: {providers: [{issuer: "https://login.example"}], requiredClaims: [{claim: scp, values: [write]`+match+`}]}`)
		list := run(t, config(code.Anywhere), withMetadata(policy, applied))
		if slices.Contains(codes(list), code.AuthPolicyPruned) != want {
			t.Errorf("with %q, want a report: %t; got %v", match, want, list)
		}
	}
}
