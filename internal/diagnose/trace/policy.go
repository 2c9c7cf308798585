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
	denied := slices.ContainsFunc(rule.Policies, func(p route.AppliedPolicy) bool { return p.Denies })
	for _, p := range rule.Policies {
		var out Policy
		switch {
		case p.Policy.Kind == object.Ingress, p.Policy.Kind == object.IngressParameters: // it only marks a response that guards protect
			continue
		case p.Inline:
			out = a.inlinePolicy(rule, p)
		default:
			out = Policy{Object: p.Policy.String(), Target: p.Target.String(), Section: p.Section, Detail: a.settings(p.Policy, p.Omitted)}
		}
		out.Restricts, out.Omitted = p.Restricts && !denied, strings.Join(p.Omitted, ", ")
		a.Policies = append(a.Policies, out)
		switch {
		case p.Policy.Kind == object.InspectionPolicy && !denied:
			a.noteInspections(p, rule)
		case p.RedirectsFirst:
			a.note("the rule only redirects to HTTPS, so %s asks for no credentials here", out.Object)
		case p.Policy.Kind == object.AuthPolicy && !denied:
			a.callCheck(p, rule)
		}
	}
	if a.listener == nil { // The route is on a Service.
		return
	}
	site := routepolicy.Site{Route: rule.Origin, Listener: key.Section{Parent: a.listener.Parent(), Section: a.listener.Name}, Gateway: a.gateway.Name}
	targets := site.Targets(rule.set.Section(rule.Rule))
	for _, kind := range routing.RoutePolicyKinds() {
		applied := slices.DeleteFunc(slices.Clone(rule.Policies), func(p route.AppliedPolicy) bool { return p.Policy.Kind != kind.Kind })
		for _, k := range a.keys {
			if k.Kind == kind.Kind && !slices.ContainsFunc(applied, func(p route.AppliedPolicy) bool { return p.Policy == k }) {
				a.addLosingPolicy(k, kind.ResolveTargets(a.in.Objects[k]), applied, targets)
			}
		}
	}
}

// sourceOf returns the object of a policy, or the one that stands for the annotations of an Ingress.
func (a *attempt) sourceOf(p route.AppliedPolicy, rule selectedRule) routepolicy.Inline {
	if !p.Inline {
		return routepolicy.Inline{Key: p.Policy, Policy: a.in.Objects[p.Policy]}
	}
	inline, _ := a.findInline(p, rule)
	return inline
}

// addLosingPolicy records a policy if one of its own targets is among those of the rule, which are ordered
// from the most to the least specific. applied holds the policies of the kind that apply.
func (a *attempt) addLosingPolicy(k object.Key, own []policy.Target, applied []route.AppliedPolicy, targets []policy.Target) {
	c := Candidate{Object: k.String(), Reason: LowerPrecedence}
	level := slices.IndexFunc(targets, func(t policy.Target) bool { return slices.Contains(own, t) })
	var rival string
	var specific []string
	for _, p := range applied {
		switch at := slices.Index(targets, policy.Target{Object: p.Target, Section: p.Section}); {
		case at < level:
			specific = append(specific, policyName(p))
		case at == level && !p.Inline && !a.binding(p.Policy):
			rival = p.Policy.String()
		}
	}
	switch {
	case level < 0:
		i := slices.IndexFunc(own, func(t policy.Target) bool { return slices.Contains(targets, policy.Target{Object: t.Object}) })
		if i < 0 {
			return
		}
		c.Reason, c.Message = NotAttached, "it targets "+own[i].String()
	case a.binding(k) || rival == "" && len(specific) == 0:
		c.Reason, c.Message = Rejected, a.policyProblem(k)
	case rival != "":
		c.Message = rival + " has the same target, and is older or sorts first by name"
	default:
		c.Message = "replaced by the more specific " + strings.Join(specific, " and ")
		if lost := a.settings(k, []string{"merge"}); lost != "" {
			c.Message += ": " + lost
		}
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

// settings lists the fields that a policy's spec sets, other than the omitted ones.
func (a *attempt) settings(k object.Key, omitted []string) string {
	return strings.Join(without(specFields(a.in.Objects[k]), omitted), ", ")
}

// without removes the targets and the omitted settings from the fields of a spec.
func without(fields, omitted []string) []string {
	return slices.DeleteFunc(fields, func(name string) bool { return name == "targetRefs" || slices.Contains(omitted, name) })
}

func (a *attempt) binding(k object.Key) bool {
	return slices.Contains(specFields(a.in.Objects[k]), "binding")
}

func specFields(o object.Object) []string {
	fields, err := runtime.DefaultUnstructuredConverter.ToUnstructured(o)
	spec, valid := fields["spec"].(map[string]any)
	if err != nil || !valid {
		return nil
	}
	return slices.Sorted(maps.Keys(spec))
}
