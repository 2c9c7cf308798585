package crd

import (
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// Form holds the constraints that a schema puts on the spelling of a value.
type Form struct {
	Pattern, Format string
}

// Form returns the form of the field of u that has the given path of names and list indexes. It returns the
// zero Form for an unknown field.
func (v *Validator) Form(u *unstructured.Unstructured, path []string) Form {
	ver, unserved := v.version(u)
	if unserved != nil {
		return Form{}
	}
	lib, err := ver.library()
	if err != nil {
		return Form{}
	}
	s := lib.schema
	for _, step := range path {
		switch property, known := s.Properties[step]; {
		case known:
			s = &property
		case s.Items != nil:
			s = s.Items
		case s.AdditionalProperties != nil && s.AdditionalProperties.Structural != nil:
			s = s.AdditionalProperties.Structural
		case len(s.Properties) > 0:
			return Form{}
		} // otherwise the step is the rest of a map key that contains dots
	}
	if s.ValueValidation == nil {
		return Form{}
	}
	return Form{Pattern: s.ValueValidation.Pattern, Format: s.ValueValidation.Format}
}
