// Package accesspolicy validates an AccessPolicy, and converts it to a pod selector and grants. The result
// depends only on the object, so it is the same on every controller replica and after a restart.
//
// An invalid policy never opens access. It allows nothing, and selects at least the pods that it was meant
// to select.
package accesspolicy

import (
	"maps"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/apimachinery/pkg/util/validation/field"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/mesh"
)

// Policy is a compiled AccessPolicy.
type Policy struct {
	Name     string
	Selector labels.Selector // has only the valid terms of the policy's selector
	Grants   []mesh.Grant    // sorted; empty if the policy is invalid
	Problem  string          // why the policy is invalid, or empty
}

// Compile converts a policy whose callers belong to a trust domain.
func Compile(o *configv1.AccessPolicy, trustDomain string) Policy {
	spec := field.NewPath("spec")
	selector, errs := selectorOf(o.Spec.PodSelector, spec.Child("podSelector"))
	p := Policy{Name: o.Name, Selector: selector}
	var grants []mesh.Grant
	for i, rule := range o.Spec.Allow {
		errs = append(errs, validateRule(rule, spec.Child("allow").Index(i))...)
		grants = append(grants, grantsOf(rule, trustDomain)...)
	}
	switch {
	case o.DecodeError != "":
		p.Problem = o.DecodeError
	case len(errs) > 0:
		p.Problem = errs[0].Error()
	default:
		slices.SortFunc(grants, mesh.Grant.Compare)
		p.Grants = slices.Compact(grants)
	}
	return p
}

// Selects reports whether the policy applies to a pod of its namespace with the given labels.
func (p Policy) Selects(podLabels map[string]string) bool {
	return p.Selector.Matches(labels.Set(podLabels))
}

// Sum returns the sorted grants of a pod that the policies select. It returns at most [mesh.MaxGrants],
// preferring earlier policies, and reports whether that is all of them.
func Sum(policies []Policy) (grants []mesh.Grant, complete bool) {
	set, complete := map[mesh.Grant]bool{}, true
	for _, p := range policies {
		for _, g := range p.Grants {
			if len(set) < mesh.MaxGrants {
				set[g] = true
			}
			complete = complete && set[g]
		}
	}
	return slices.SortedFunc(maps.Keys(set), mesh.Grant.Compare), complete
}

// selectorOf omits each invalid term. All terms must match, so the result selects more pods, never fewer.
func selectorOf(s configv1.PodSelector, path *field.Path) (labels.Selector, field.ErrorList) {
	selector := labels.NewSelector()
	var errs field.ErrorList
	add := func(term metav1.LabelSelectorRequirement, path *field.Path) {
		one, err := metav1.LabelSelectorAsSelector(&metav1.LabelSelector{MatchExpressions: []metav1.LabelSelectorRequirement{term}})
		if err != nil {
			errs = append(errs, field.Invalid(path, field.OmitValueType{}, err.Error()))
			return
		}
		requirements, _ := one.Requirements()
		selector = selector.Add(requirements...)
	}
	for _, key := range slices.Sorted(maps.Keys(s.MatchLabels)) {
		term := metav1.LabelSelectorRequirement{Key: key, Operator: metav1.LabelSelectorOpIn, Values: []string{string(s.MatchLabels[key])}}
		add(term, path.Child("matchLabels").Key(key))
	}
	for i, e := range s.MatchExpressions {
		term := metav1.LabelSelectorRequirement{Key: e.Key, Operator: e.Operator}
		for _, v := range e.Values {
			term.Values = append(term.Values, string(v))
		}
		add(term, path.Child("matchExpressions").Index(i))
	}
	return selector, errs
}

// validateRule repeats the checks of the CRD, which may have been modified in the cluster.
func validateRule(rule configv1.AccessRule, path *field.Path) (errs field.ErrorList) {
	if len(rule.From) == 0 {
		errs = append(errs, field.Required(path.Child("from"), "list at least one caller"))
	}
	for i, from := range rule.From {
		path, anyNamespace := path.Child("from").Index(i), from.Namespace == configv1.AnyNamespace
		if why := validation.IsDNS1123Label(from.Namespace); len(why) > 0 && !anyNamespace {
			errs = append(errs, field.Invalid(path.Child("namespace"), from.Namespace, strings.Join(why, "; ")))
		}
		if from.ServiceAccount == nil {
			continue
		}
		if why := validation.IsDNS1123Subdomain(*from.ServiceAccount); len(why) > 0 {
			errs = append(errs, field.Invalid(path.Child("serviceAccount"), *from.ServiceAccount, strings.Join(why, "; ")))
		} else if anyNamespace {
			errs = append(errs, field.Forbidden(path.Child("serviceAccount"), "requires a namespace other than *"))
		}
	}
	if rule.Ports != nil && len(rule.Ports) == 0 {
		errs = append(errs, field.Required(path.Child("ports"), "list at least one port, or omit the field to allow all ports"))
	}
	for i, port := range rule.Ports {
		if why := validation.IsValidPortNum(int(port)); len(why) > 0 {
			errs = append(errs, field.Invalid(path.Child("ports").Index(i), port, strings.Join(why, "; ")))
		}
	}
	return errs
}

func grantsOf(rule configv1.AccessRule, trustDomain string) (grants []mesh.Grant) {
	for _, from := range rule.From {
		principal := "spiffe://" + trustDomain + "/"
		if from.Namespace != configv1.AnyNamespace {
			principal += "ns/" + from.Namespace + "/sa/"
		}
		if from.ServiceAccount != nil {
			principal += *from.ServiceAccount
		}
		if rule.Ports == nil {
			grants = append(grants, mesh.Grant{Principal: principal})
		}
		for _, port := range rule.Ports {
			grants = append(grants, mesh.Grant{Principal: principal, Port: uint32(port)})
		}
	}
	return grants
}
