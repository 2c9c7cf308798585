package check

import (
	"errors"
	"fmt"

	"aether.io/aether/internal/model/object"
)

// InvalidError reports a model that Envoy would reject. The controller detects this before it sends
// the resource, because one invalid resource can make Envoy reject many others.
type InvalidError struct {
	Origin []object.Key // objects that the resource was generated from
	Route  string       // name of the invalid route; empty if the error is not about a route
	Field  string       // location of the invalid value in the model
	Err    error
}

func (e *InvalidError) Error() string { return e.Field + ": " + e.Err.Error() }

// Unwrap returns the underlying error, without the field.
func (e *InvalidError) Unwrap() error { return e.Err }

// Invalid returns an *InvalidError for the given field.
func Invalid(field, format string, args ...any) error {
	return &InvalidError{Field: field, Err: fmt.Errorf(format, args...)}
}

// Within returns err as an *InvalidError with place prepended to its field. It returns nil if err is
// nil.
func Within(place string, err error) error {
	if e, ok := errors.AsType[*InvalidError](err); ok {
		return &InvalidError{Origin: e.Origin, Route: e.Route, Field: place + ": " + e.Field, Err: e.Err}
	}
	if err != nil {
		return &InvalidError{Field: place, Err: err}
	}
	return nil
}
