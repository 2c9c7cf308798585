package analyze

import (
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/labels"

	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/podpolicy"
)

// PodPolicies returns the AccessPolicies or the EgressPolicies of a namespace as the controller would apply them,
// sorted by name. It includes the invalid ones.
func (t *Translation) PodPolicies(kind object.Kind, namespace, trustDomain string) []podpolicy.Policy {
	return t.analysis.podPolicies(kind, namespace, trustDomain)
}

func (a *analysis) podPolicies(kind object.Kind, namespace, trustDomain string) (list []podpolicy.Policy) {
	for k, d := range a.documents {
		if k.Kind == kind && k.Namespace == namespace && (d.Object != nil || d.StandIn != nil) {
			p := compilePodPolicy(d, trustDomain)
			if a.c.NoPlaintextPorts {
				p = p.WithoutPlaintext()
			}
			list = append(list, p)
		}
	}
	slices.SortFunc(list, func(x, y podpolicy.Policy) int { return strings.Compare(x.Name, y.Name) })
	return list
}

func compilePodPolicy(d *Document, trustDomain string) podpolicy.Policy {
	if d.Object != nil {
		return podpolicy.Compile(d.Object, "", trustDomain)
	}
	why := LoadProblem{Message: "it fails validation"}
	if i := slices.IndexFunc(d.Problems, func(p LoadProblem) bool { return p.Rejected }); i >= 0 {
		why = d.Problems[i]
	}
	p := podpolicy.Compile(d.StandIn, strings.TrimPrefix(why.Path+": "+why.Message, ": "), trustDomain)
	p.ProblemField = why.Path
	p.ProblemDetail = why.Message
	return p
}

// invalidEffect describes how the controller applies an invalid policy.
func invalidEffect(kind object.Kind, p podpolicy.Policy) string {
	effect := "allows no caller"
	switch {
	case kind == object.EgressPolicy:
		effect = "allows no destination"
	case slices.ContainsFunc(p.Deny, func(r mesh.Rule) bool { return deniesAll(r, "spiffe://"+standInDomain+"/") }):
		effect = "denies every call"
	case len(p.Deny) > 0:
		effect = "allows no caller and enforces its Deny rules"
	}
	return "until it is fixed, the policy " + effect
}

// deniesAll reports whether a Deny rule matches all calls of a principal.
func deniesAll(r mesh.Rule, principal string) bool {
	return len(r.Requests) == 0 && r.Matches(mesh.Call{Identity: principal}, true) && !excludesSome(r, principal)
}

// excludesSome reports whether a rule excludes any identity of a principal.
func excludesSome(r mesh.Rule, principal string) bool {
	return shareCalls(mesh.Rule{Principals: r.NotPrincipals}, mesh.Rule{Principals: []string{principal}})
}

// RulePath returns the field path of a compiled rule in its policy, such as spec.rules[0].
func RulePath(r mesh.Rule) string {
	_, field, _ := strings.Cut(r.Name, "/")
	return "spec." + field
}

// mayOverlap reports whether some labels match both selectors.
func mayOverlap(a, b labels.Selector) bool {
	first, _ := a.Requirements()
	second, _ := b.Requirements()
	byKey := map[string][]labels.Requirement{}
	for _, r := range slices.Concat(first, second) {
		byKey[r.Key()] = append(byKey[r.Key()], r)
	}
	for name, requirements := range byKey {
		candidates := []labels.Set{{}, {name: "?"}} // no requirement lists that value
		for _, r := range requirements {
			for _, value := range r.ValuesUnsorted() {
				candidates = append(candidates, labels.Set{name: value})
			}
		}
		if all := labels.NewSelector().Add(requirements...); !slices.ContainsFunc(candidates, func(s labels.Set) bool { return all.Matches(s) }) {
			return false
		}
	}
	return true
}
