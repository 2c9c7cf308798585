package trace

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/runtime"

	"aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/policy"
	"aether.io/aether/internal/routing/routepolicy"
)

// addPolicies records the policies of a rule, and the others that target it as candidates.
func (a *attempt) addPolicies(rule selectedRule) {
	for _, p := range rule.Policies {
		a.Policies = append(a.Policies, Policy{
			Object: p.Policy.String(), Target: p.Target.String(), Section: p.Section, Detail: a.settings(p.Policy), Restricts: p.Restricts && !p.Denies,
		})
	}
	site := routepolicy.Site{Route: rule.Origin, Listener: key.Section{Parent: a.listener.Parent(), Section: a.listener.Name}, Gateway: a.gateway.Name}
	targets := site.Targets(rule.set.Section(rule.Rule))
	for _, kind := range routing.RoutePolicyKinds() {
		var applied route.AppliedPolicy
		if i := slices.IndexFunc(rule.Policies, func(p route.AppliedPolicy) bool { return p.Policy.Kind == kind.Kind }); i >= 0 {
			applied = rule.Policies[i]
		}
		for _, k := range a.keys {
			if k.Kind == kind.Kind && k != applied.Policy {
				a.addLosingPolicy(k, kind.ResolveTargets(a.in.Objects[k]), applied, targets)
			}
		}
	}
}

// addLosingPolicy records a policy if one of its own targets is among those of the rule, which are ordered
// from the most to the least specific. applied is zero if no policy of the kind applies.
func (a *attempt) addLosingPolicy(k object.Key, own []policy.Target, applied route.AppliedPolicy, targets []policy.Target) {
	c := Candidate{Object: k.String(), Reason: LowerPrecedence}
	level := slices.IndexFunc(targets, func(t policy.Target) bool { return slices.Contains(own, t) })
	switch winner := slices.Index(targets, policy.Target{Object: applied.Target, Section: applied.Section}); {
	case level < 0:
		i := slices.IndexFunc(own, func(t policy.Target) bool { return slices.Contains(targets, policy.Target{Object: t.Object}) })
		if i < 0 {
			return
		}
		c.Reason, c.Message = NotAttached, "it targets "+own[i].String()
	case winner < 0 || level < winner:
		c.Reason, c.Message = Rejected, a.policyProblem(k)
	case level == winner:
		c.Message = applied.Policy.String() + " has the same target, and is older or sorts first by name"
	default:
		c.Message = applied.Policy.String() + " has a more specific target, and policies are not merged"
	}
	a.add(c)
}

// policyProblem returns the reason why a policy is not accepted.
func (a *attempt) policyProblem(k object.Key) string {
	var message string
	if causes := a.view.Status(k).Causes; len(causes) > 0 {
		message = causes[0].Message
	}
	return cmp.Or(message, "it is not accepted")
}

// settings lists the fields that a policy's spec sets.
func (a *attempt) settings(k object.Key) string {
	fields, err := runtime.DefaultUnstructuredConverter.ToUnstructured(a.in.Objects[k])
	spec, valid := fields["spec"].(map[string]any)
	if err != nil || !valid {
		return ""
	}
	delete(spec, "targetRefs")
	return strings.Join(slices.Sorted(maps.Keys(spec)), ", ")
}
