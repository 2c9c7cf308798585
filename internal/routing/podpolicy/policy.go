// Package podpolicy compiles the policies that select pods, AccessPolicy and EgressPolicy, and sums them for a pod.
// The result depends only on the objects, so it is the same on every controller replica and after a restart.
//
// Sources replace an invalid policy with a stand-in. It allows nothing in either mode, and selects at least the
// pods that the policy was meant to select.
package podpolicy

import (
	"maps"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/validation/field"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
)

// Policy is a compiled AccessPolicy or EgressPolicy.
type Policy struct {
	Name     string
	Selector labels.Selector // has only the valid terms of the policy's selector
	Audit    bool
	Problem  string // why the policy is invalid, or empty
	// ProblemField and ProblemDetail are the parts of Problem. Compile does not know those of a stand-in.
	ProblemField, ProblemDetail string

	// Isolates means that the selected pods accept only what a policy allows. An AccessPolicy with only Deny
	// rules or plaintextPorts leaves the other calls as they are.
	Isolates    bool
	Allow, Deny []mesh.Rule
	Outside     []mesh.Outside
	Boundary    mesh.Boundary

	Plaintext          []PlaintextPort
	PlaintextForbidden bool // the policy has plaintextPorts, which the installation ignores
}

// Compile converts a policy whose callers belong to a trust domain. rejection is why the policy is a stand-in, or empty.
func Compile(o object.Object, rejection, trustDomain string) Policy {
	p, spec := Policy{Name: o.GetName(), Isolates: true}, field.NewPath("spec")
	var errs, more field.ErrorList
	switch o := o.(type) {
	case *configv1.AccessPolicy:
		p.Selector, errs = selectorOf(o.Spec.PodSelector, spec.Child("podSelector"))
		p.Audit = o.Spec.Mode == configv1.PolicyModeAudit
		p.addAccess(o.Spec, trustDomain)
		invalid := p.addSettings(o, trustDomain)
		errs = append(errs, invalid...)
		more = p.addPlaintext(o.Spec.PlaintextPorts, spec.Child("plaintextPorts"), trustDomain)
	case *configv1.EgressPolicy:
		p.Selector, errs = selectorOf(o.Spec.PodSelector, spec.Child("podSelector"))
		p.Audit = o.Spec.Mode == configv1.PolicyModeAudit
		p.Boundary = mesh.Boundary{AllPods: o.Spec.AllowClusterPods, CheckEndpoints: o.Spec.CheckServiceEndpoints}
		p.Outside, more = outsideOf(o.Spec.Allow, spec.Child("allow"))
	}
	errs = append(errs, more...) // the CRD cannot check everything
	if rejection == "" && len(errs) == 0 {
		return p
	}
	closed := Policy{Name: p.Name, Selector: p.Selector, Problem: rejection, Isolates: true, Deny: p.Deny, Boundary: mesh.Boundary{CheckEndpoints: p.Boundary.CheckEndpoints}}
	if rejection == "" {
		closed.Problem = errs[0].Error()
		closed.ProblemField = errs[0].Field
		closed.ProblemDetail = errs[0].ErrorBody()
	}
	return closed
}

// Selects reports whether the policy applies to a pod of its namespace with the given labels.
func (p Policy) Selects(podLabels map[string]string) bool {
	return p.Selector.Matches(labels.Set(podLabels))
}

// byMode returns the enforced policies, and all policies if some are in audit mode. The enforced ones come first,
// so that they fit the limits in both lists alike.
func byMode(policies []Policy) (enforced, all []Policy) {
	var audited []Policy
	for _, p := range policies {
		if p.Audit {
			audited = append(audited, p)
		} else {
			enforced = append(enforced, p)
		}
	}
	if len(audited) == 0 {
		return enforced, nil
	}
	return enforced, slices.Concat(enforced, audited)
}

// bounded collects distinct values up to a limit.
type bounded[T comparable] struct {
	limit    int
	values   map[T]bool
	exceeded bool
}

func newBounded[T comparable](limit int) *bounded[T] {
	return &bounded[T]{limit: limit, values: map[T]bool{}}
}

func (b *bounded[T]) add(values ...T) {
	for _, v := range values {
		if len(b.values) < b.limit {
			b.values[v] = true
		}
		b.exceeded = b.exceeded || !b.values[v]
	}
}

func (b *bounded[T]) sorted(compare func(T, T) int) []T {
	return slices.SortedFunc(maps.Keys(b.values), compare)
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
