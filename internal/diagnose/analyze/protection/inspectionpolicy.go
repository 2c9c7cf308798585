package protection

import (
	"cmp"
	"slices"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/object"
)

// needsInspection is like needsReview, but also accepts the annotation on the InspectionPolicy that supplies the
// counterpart of each given field of an EnvoyExtensionPolicy.
func (f *finder) needsInspection(c Check, fields []string) routeCheck {
	return routeCheck{c, func(s site) string {
		lacks := func(field string) bool {
			k := f.inspector(s, field)
			return k == object.Key{} || f.Unusable[k] || !c.Origin.ReplacedBy(f.Objects[k])
		}
		if !slices.ContainsFunc(fields, lacks) {
			return ""
		}
		missing := f.needsReview(c).missing(s)
		if missing != "" && slices.Equal(fields, []string{"extProc"}) {
			return "no valid InspectionPolicy with a processor and " + annotationFor(c) + " covers all requests"
		}
		return missing
	}}
}

// inspector returns the policy from which a site takes the counterpart of a field, or the zero key.
func (f *finder) inspector(s site, field string) object.Key {
	var binding, specific object.Key
	for _, t := range s.targets(s.route, s.section) {
		var bindingHere, other object.Key
		for _, k := range f.inspections[t] {
			spec := &f.Objects[k].(*configv1.InspectionPolicy).Spec
			if !spec.Binding {
				other = cmp.Or(other, k)
			}
			switch {
			case !hasCounterpart(spec, field):
			case spec.Binding:
				bindingHere = cmp.Or(bindingHere, k)
			case k == other:
				specific = cmp.Or(specific, k)
			}
		}
		binding = cmp.Or(bindingHere, binding)
	}
	return cmp.Or(binding, specific)
}

func hasCounterpart(spec *configv1.InspectionPolicySpec, field string) bool {
	switch field {
	case "extProc":
		return spec.Processor != nil
	case "wasm", "dynamicModule":
		return spec.Firewall != nil
	}
	return false
}
