package meshconfig

import (
	"encoding/json"
	"errors"
	"slices"
	"strings"

	configv1 "aether.io/aether/api/config/v1"
)

// decode decodes and validates a JSON spec. It returns all field errors, sorted by path. A type error
// in one field does not hide range errors in the others.
func decode(js []byte) (spec *configv1.MeshConfigSpec, unknown []string, problems []configv1.FieldError) {
	spec, unknown, err := configv1.DecodeSpec(js)
	if err == nil {
		return spec, unknown, Validate(spec)
	}
	problems = fieldErrors(err)
	if rest, ok := without(js, problems); ok {
		if spec, _, err := configv1.DecodeSpec(rest); err == nil {
			problems = append(problems, Validate(spec)...)
		}
	}
	slices.SortStableFunc(problems, func(a, b configv1.FieldError) int { return strings.Compare(a.Path, b.Path) })
	return nil, nil, problems
}

// fieldErrors splits a joined decoding error into its field errors.
func fieldErrors(err error) []configv1.FieldError {
	all := []error{err}
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		all = joined.Unwrap()
	}
	out := make([]configv1.FieldError, 0, len(all))
	for _, e := range all {
		if field, is := errors.AsType[*configv1.FieldError](e); is {
			out = append(out, *field)
		} else {
			out = append(out, configv1.FieldError{Detail: e.Error()})
		}
	}
	return out
}

// without returns the JSON spec with the given fields removed. ok is false if an error refers to the
// whole spec instead of a field.
func without(js []byte, fields []configv1.FieldError) (rest []byte, ok bool) {
	var spec map[string]any
	if err := json.Unmarshal(js, &spec); err != nil || spec == nil {
		return nil, false
	}
	for _, f := range fields {
		if f.Path == "" {
			return nil, false
		}
		names := strings.Split(f.Path, ".") // known field names contain no dots
		in := spec
		for _, name := range names[:len(names)-1] {
			next, there := in[name].(map[string]any)
			if !there {
				return nil, false
			}
			in = next
		}
		delete(in, names[len(names)-1])
	}
	rest, err := json.Marshal(spec)
	return rest, err == nil
}
