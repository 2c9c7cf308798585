package meshcheck

import (
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/labels"

	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/podpolicy"
)

// InvalidEffect describes how the controller applies an invalid policy.
func InvalidEffect(kind object.Kind, p podpolicy.Policy) string {
	effect := "allows no caller"
	switch {
	case kind == object.EgressPolicy:
		effect = "allows no destination"
	case slices.ContainsFunc(p.Deny, func(r mesh.Rule) bool { return deniesAll(r, "spiffe://"+TrustDomain+"/") }):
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
