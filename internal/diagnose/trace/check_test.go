package trace

import (
	"strings"
	"testing"

	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/routing/podpolicy"
)

func TestChecksMakeTheVerdictUnknown(t *testing.T) {
	const caller = "spiffe://test/ns/a/sa/b"
	checked := func(kind mesh.CheckKind) []mesh.Rule {
		return []mesh.Rule{{Name: "p/rules[0]", Principals: []string{caller}, Ports: []uint32{80}, Requests: []mesh.RequestMatch{{}}, Check: &mesh.Check{Kind: kind}}}
	}
	grants := []mesh.Grant{{Principal: caller}}
	for name, tc := range map[string]struct {
		rules, audit *mesh.Rules
		want         string
	}{
		"token":          {rules: &mesh.Rules{Allow: checked(mesh.TokenCheck)}, want: "p/rules[0] depends on the request's token"},
		"service":        {rules: &mesh.Rules{Grants: grants, Deny: checked(mesh.ExternalCheck)}, want: "authorization service"},
		"audited":        {audit: &mesh.Rules{Allow: checked(mesh.TokenCheck)}, want: "in audit mode"},
		"always allowed": {rules: &mesh.Rules{Grants: grants, Allow: checked(mesh.TokenCheck)}},
		"always denied":  {rules: &mesh.Rules{Deny: checked(mesh.ExternalCheck)}},
	} {
		sum := podpolicy.Access{Rules: tc.rules, Audit: tc.audit}
		got := checkDoubt(sum, passingChecks(sum, mesh.Call{Identity: caller, Port: 80, Method: "GET", Path: "/"}))
		if !strings.Contains(got, tc.want) || (got == "") != (tc.want == "") {
			t.Errorf("%s: got %q, want %q", name, got, tc.want)
		}
	}
}
