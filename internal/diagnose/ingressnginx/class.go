package ingressnginx

import (
	"fmt"
	"slices"
	"strings"

	networkingv1 "k8s.io/api/networking/v1"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/ingress"
	"aether.io/aether/internal/routing/key"
)

// IsClass reports whether an IngressClass belongs to ingress-nginx, by its own content or by a controller's flags.
func IsClass(o *networkingv1.IngressClass, controllers []*Controller) bool {
	return strings.Contains(o.Spec.Controller, "ingress-nginx") || isFromChart(o) ||
		slices.ContainsFunc(controllers, func(c *Controller) bool { return c.Owns(o.Name) || c.accepts(o) })
}

// Owner returns the controller to which a class name belongs, or nil.
func Owner(controllers []*Controller, class string) *Controller {
	if i := slices.IndexFunc(controllers, func(c *Controller) bool { return c.Owns(class) }); i >= 0 {
		return controllers[i]
	}
	return nil
}

func (in *input) class(name string) *networkingv1.IngressClass {
	o, _ := in.Objects[object.Key{Kind: object.IngressClass, Name: name}].(*networkingv1.IngressClass)
	return o
}

// isNamed reports whether --ingress-class has a name.
func (c *Controller) isNamed(name string) bool {
	return c.pod != nil && c.flags["ingress-class"].value == name
}

// accepts reports whether the flags select an IngressClass.
func (c *Controller) accepts(o *networkingv1.IngressClass) bool {
	return c.pod != nil && o.Spec.Controller == c.flags["controller-class"].value || c.enabled("ingress-class-by-name") && c.isNamed(o.Name)
}

// The evidence that a class name belongs to a controller. Each kind outweighs all before it.
const (
	byName = 1 << iota
	byRelease
	byClass
)

// evidence returns how strongly a class name belongs to the controller, or 0.
func (c *Controller) evidence(name string) (sum int) {
	o := c.in.class(name)
	if o == nil { // the chart sets --ingress-class=nginx, whatever the name of its IngressClass
		annotated := func(i *networkingv1.Ingress) bool {
			return i.Spec.IngressClassName == nil && ingress.ClassName(i) == name
		}
		if c.isNamed(name) && (!slices.ContainsFunc(c.in.classes, c.accepts) || slices.ContainsFunc(c.in.ingresses, annotated)) {
			return byName
		}
		return 0
	}
	sameRelease := c.release != "" && c.release == o.Labels[releaseLabel]
	switch {
	case c.pod == nil && sameRelease && IsClass(o, nil):
		return byClass + byRelease
	case !c.accepts(o):
		return 0
	}
	if sameRelease {
		sum += byRelease
	}
	if c.isNamed(name) {
		sum += byName
	}
	return sum + byClass
}

// classlessEvidence is like evidence, for the Ingresses without a class. The API server gives the default class only
// to new Ingresses, so a stored one without a class is served only with the flag.
func (c *Controller) classlessEvidence() int {
	stored := func(o *networkingv1.Ingress) bool { return ingress.ClassName(o) == "" && (c.in.Live || o.UID != "") }
	ownDefault := func(o *networkingv1.IngressClass) bool {
		return c.Owns(o.Name) && o.Annotations[networkingv1.AnnotationIsDefaultIngressClass] == "true"
	}
	switch {
	case slices.ContainsFunc(c.in.classes, ownDefault) && !slices.ContainsFunc(c.in.ingresses, stored):
		return byClass
	case c.enabled("watch-ingress-without-class"):
		return byName
	}
	return 0
}

// assignClasses gives each class name to at most one controller.
func (in *input) assignClasses(list []*Controller) error {
	if len(in.Classes) > 0 {
		chosen := in.Chosen(list)
		if len(chosen) != 1 {
			return fmt.Errorf("--class needs one controller, but found %d; name its ConfigMap with --configmap", len(chosen))
		}
		chosen[0].Classes = slices.Clone(in.Classes)
		chosen[0].assigned = true
	}
	open := slices.DeleteFunc(slices.Clone(list), func(c *Controller) bool { return c.assigned })
	names := map[string]bool{}
	for _, o := range in.classes {
		names[o.Name] = true
	}
	for _, c := range open {
		names[c.flags["ingress-class"].value] = true
	}
	for _, name := range key.Sorted(names, strings.Compare) {
		if name != "" && !slices.Contains(in.Classes, name) {
			assign(name, open, func(c *Controller) int { return c.evidence(name) })
		}
	}
	if len(list) == 1 && list[0].pod == nil && !list[0].assigned {
		list[0].guessClasses()
	}
	assign("", list, (*Controller).classlessEvidence)
	for _, c := range list {
		slices.Sort(c.Classes)
		c.Classes = slices.Compact(c.Classes)
		if len(c.Classes) == 0 {
			c.report(Unknown, place{object: c.Key()}, "the input does not show which classes belong to the controller")
		}
	}
	return nil
}

// assign gives a name to the controller with the strongest evidence, and reports it to the others that serve it.
func assign(name string, list []*Controller, evidence func(*Controller) int) {
	rivals := slices.DeleteFunc(slices.Clone(list), func(c *Controller) bool { return evidence(c) == 0 })
	slices.SortStableFunc(rivals, func(a, b *Controller) int { return evidence(b) - evidence(a) })
	if len(rivals) == 0 {
		return
	}
	if len(rivals) > 1 && evidence(rivals[0]) == evidence(rivals[1]) {
		for _, c := range rivals {
			c.report(Unknown, place{object: c.Key()}, "another controller also serves the Ingresses %s, so their Gateway is unknown", DescribeClass(name))
		}
		return
	}
	rivals[0].Classes = append(rivals[0].Classes, name)
	for _, c := range rivals[1:] {
		c.report(Differs, place{object: c.Key()}, "also serves the Ingresses %s, which move only to the Gateway for %s", DescribeClass(name), rivals[0].Key())
	}
}

// guessClasses gives the only controller, whose flags are unknown, all Ingresses if they name at most one class.
func (c *Controller) guessClasses() {
	names := slices.Clone(c.Classes)
	for _, o := range c.in.classes {
		release := o.Labels[releaseLabel]
		switch {
		case !IsClass(o, nil):
		case release != "" && c.release != "" && release != c.release: // there is a second controller
			return
		default:
			names = append(names, o.Name)
		}
	}
	for _, o := range c.in.ingresses {
		if name := ingress.ClassName(o); c.in.class(name) == nil {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	names = slices.Compact(names)
	switch named := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return name == "" }); {
	case len(names) == 0:
		c.Classes = []string{c.flags["ingress-class"].value}
	case len(named) <= 1:
		c.Classes = names
	}
}

// DescribeClass completes "the Ingresses" for a class name, which may be empty.
func DescribeClass(name string) string {
	if name == "" {
		return "without a class"
	}
	return "of class " + name
}
