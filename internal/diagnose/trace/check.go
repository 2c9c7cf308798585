package trace

import (
	"cmp"
	"slices"

	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/routing/podpolicy"
)

// passingChecks returns the call as if it had the right token and every approval.
func passingChecks(sum podpolicy.Access, call mesh.Call) mesh.Call {
	call.Passed = slices.Concat(sum.Rules.Passing(call).Passed, sum.Audit.Passing(call).Passed)
	return call
}

// checkDoubt says why a token or an authorization service decides a call, or returns "".
func checkDoubt(sum podpolicy.Access, call mesh.Call) string {
	why := decidingCheck(sum.Rules, call)
	if allowed, _ := sum.Rules.Decide(call); why != "" || !allowed {
		return why
	}
	if audited := decidingCheck(sum.Audit, call); audited != "" {
		return "in audit mode, " + audited
	}
	return ""
}

func decidingCheck(rules *mesh.Rules, call mesh.Call) string {
	checked := rules.Checked()
	if len(checked) == 0 || call.Visibility() == mesh.Opaque {
		return ""
	}
	call.Passed = nil
	atWorst, denying := rules.Decide(call)
	atBest, allowing := rules.Decide(rules.Passing(call))
	name := cmp.Or(denying, allowing)
	switch {
	case atWorst == atBest:
		return identityDoubt(rules, call)
	case slices.ContainsFunc(checked, func(r mesh.Rule) bool { return r.Name == name && r.Check.Kind == mesh.ExternalCheck }):
		return "the rule " + name + " depends on an authorization service, which trace does not ask"
	}
	return "the rule " + name + " depends on the request's token, which trace does not verify"
}

// identityDoubt finds a rule for the call with a condition on a header that a check replaces.
func identityDoubt(rules *mesh.Rules, call mesh.Call) string {
	replaced := rules.IdentityHeaders()
	for _, r := range slices.Concat(rules.Deny, rules.Allow) {
		for _, m := range r.Requests {
			i := slices.IndexFunc(m.Headers, func(h mesh.HeaderMatch) bool { return slices.Contains(replaced, h.Name) })
			if i >= 0 && r.Basic().Matches(call, true) {
				return "the rule " + r.Name + " reads the header " + m.Headers[i].Name + ", which comes from a token or an authorization service"
			}
		}
	}
	return ""
}
