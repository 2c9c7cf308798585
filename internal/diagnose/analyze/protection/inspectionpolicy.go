package protection

import (
	"cmp"
	"slices"
	"strings"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/seclang"
)

// extensions holds the settings of an EnvoyExtensionPolicy that say whether it can reject a request.
type extensions struct {
	ExtProc []struct {
		FailOpen, ShadowMode bool
		ProcessingMode       struct{ Request, Response *struct{} }
	}
	Wasm, DynamicModule []module
}

// module has the configuration of Coraza. Other modules leave it empty.
type module struct {
	Config struct {
		Directives []string
		Sets       map[string][]string `json:"directives_map"`
		Default    string              `json:"default_directives"`
	}
}

func (m module) mayReject() bool {
	c := seclang.Config{Firewall: configv1.Firewall{Mode: configv1.FirewallEnforce}}
	err := c.Read(strings.Join(slices.Concat(m.Config.Directives, m.Config.Sets[m.Config.Default]), "\n"))
	return err != nil || c.Mode == configv1.FirewallEnforce
}

// isWeakenedBy reports whether the counterpart of a field passes requests that the original can reject.
func (e extensions) isWeakenedBy(spec *configv1.InspectionPolicySpec, field string) bool {
	if field != "extProc" {
		return spec.Firewall.Mode != configv1.FirewallEnforce && slices.ContainsFunc(slices.Concat(e.Wasm, e.DynamicModule), module.mayReject)
	}
	own := spec.Processor
	for _, p := range e.ExtProc {
		mode := p.ProcessingMode
		skipsRequests := mode.Request != nil && own.Request == configv1.ProcessNone
		skipsResponses := mode.Response != nil && cmp.Or(own.Response, configv1.ProcessNone) == configv1.ProcessNone
		decides := !p.ShadowMode && (mode.Request != nil || mode.Response != nil)
		if decides && (own.Disabled || own.FailOpen && !p.FailOpen || skipsRequests || skipsResponses) {
			return true
		}
	}
	return false
}

// needsInspection is like needsReview, but also accepts the annotation on the InspectionPolicy that supplies the
// counterpart of each setting of an EnvoyExtensionPolicy.
func (f *finder) needsInspection(c Check, p attachedPolicy) routeCheck {
	var original extensions
	err := p.Spec(&original)
	if err != nil { // Only the settings of Coraza have a known form.
		original.Wasm = []module{{}}
	}
	fields := p.settings()
	return routeCheck{c, func(s site) string {
		why := ""
		for _, field := range fields {
			k := f.inspector(s, field)
			switch {
			case k == object.Key{} || f.Unusable[k] || !c.Origin.ReplacedBy(f.Objects[k]):
				why = f.needsReview(c).missing(s)
				if why != "" && slices.Equal(fields, []string{"extProc"}) {
					why = "no valid InspectionPolicy with a processor and " + annotationFor(c) + " covers all requests"
				}
			case original.isWeakenedBy(&f.Objects[k].(*configv1.InspectionPolicy).Spec, field):
				return k.String() + " audits, skips or fails open where the original can reject a request"
			}
		}
		return why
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
