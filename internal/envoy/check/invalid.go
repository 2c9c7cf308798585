package check

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"aether.io/aether/internal/model/object"
)

// InvalidError reports a model that Envoy would reject. The controller detects this before it sends
// the resource, because one invalid resource can make Envoy reject many others.
type InvalidError struct {
	Origin []object.Key // objects that the resource was generated from
	Route  string       // name of the invalid route; empty if the error is not about a route
	Path   []string     // location of the invalid value in the model, outermost first
	Err    error
}

func (e *InvalidError) Error() string {
	return strings.Join(append(slices.Clip(e.Path), e.Err.Error()), ": ")
}

// Unwrap returns the underlying error, without the path.
func (e *InvalidError) Unwrap() error { return e.Err }

// Invalid returns an *InvalidError for the given field.
func Invalid(field, format string, args ...any) error {
	return &InvalidError{Path: []string{field}, Err: fmt.Errorf(format, args...)}
}

// Within returns err as an *InvalidError with place prepended to its path. It returns nil if err is
// nil.
func Within(place string, err error) error {
	if e, ok := errors.AsType[*InvalidError](err); ok {
		return &InvalidError{Origin: e.Origin, Route: e.Route, Path: append([]string{place}, e.Path...), Err: e.Err}
	}
	if err != nil {
		return &InvalidError{Path: []string{place}, Err: err}
	}
	return nil
}

// RelativeTo undoes [Within]. It returns err itself unless its path starts with place.
func RelativeTo(place string, err error) error {
	e, ok := errors.AsType[*InvalidError](err)
	if !ok || len(e.Path) == 0 || e.Path[0] != place {
		return err
	}
	return &InvalidError{Origin: e.Origin, Route: e.Route, Path: e.Path[1:], Err: e.Err}
}
