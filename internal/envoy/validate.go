package envoy

import (
	"errors"

	"aether.io/aether/internal/envoy/check"
	"aether.io/aether/internal/model/object"
)

// InvalidError reports a model that Envoy would reject.
type InvalidError = check.InvalidError

func invalid(field, format string, args ...any) error { return check.Invalid(field, format, args...) }

// within prepends place to the field that err refers to.
func within(field string, err error) error { return check.Within(field, err) }

// withOrigin sets the Origin of err if it is an *InvalidError.
func withOrigin(origin []object.Key, err error) error {
	if e, ok := errors.AsType[*InvalidError](err); ok {
		e.Origin = origin
	}
	return err
}
