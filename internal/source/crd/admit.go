package crd

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"

	"k8s.io/apiextensions-apiserver/pkg/apis/apiextensions"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	structural "k8s.io/apiextensions-apiserver/pkg/apiserver/schema"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema/cel"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema/defaulting"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema/listtype"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema/pruning"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/validation"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/validation/field"
	celconfig "k8s.io/apiserver/pkg/apis/cel"
	"k8s.io/kube-openapi/pkg/validation/spec"
	"k8s.io/kube-openapi/pkg/validation/strfmt"
	"k8s.io/kube-openapi/pkg/validation/validate"

	"aether.io/aether/internal/source/crd/fastpath"
)

// version is the compiled schema of one served version of a kind.
type version struct {
	hasStatus bool                // status is a subresource, so it is dropped on admission
	usesOld   bool                // a CEL rule refers to oldSelf
	fastPath  *fastpath.Validator // nil if usesOld is true
	// library is the authoritative validator and the only source of error messages. It is compiled
	// when the fast path first declines an object.
	library func() (*library, error)
}

// library validates a version with the API server's own code.
type library struct {
	schema *structural.Structural
	values values
	rules  *cel.Validator // nil if the schema has no CEL rules
}

func compile(props *apiextensions.JSONSchemaProps, hasStatus bool) (*version, error) {
	s, err := structural.NewStructural(props)
	if err != nil {
		return nil, fmt.Errorf("build the structural schema: %w", err)
	}
	if err := defaulting.PruneDefaults(s); err != nil {
		return nil, fmt.Errorf("prune the schema's defaults: %w", err)
	}
	v := &version{
		hasStatus: hasStatus, usesOld: usesOld(s),
		library: sync.OnceValues(func() (*library, error) { return compileLibrary(props, s) }),
	}
	if !v.usesOld {
		if v.fastPath, err = fastpath.New(s); err != nil {
			return nil, fmt.Errorf("compile the fast path: %w", err)
		}
	}
	return v, nil
}

func compileLibrary(props *apiextensions.JSONSchemaProps, s *structural.Structural) (*library, error) {
	// Avoid validation.NewSchemaValidator. It tolerates errors that the old object already had
	// (ratcheting), which is slower and not wanted here.
	openAPI := &spec.Schema{}
	if err := validation.ConvertJSONSchemaPropsWithPostProcess(props, openAPI, validation.StripUnsupportedFormatsPostProcess); err != nil {
		return nil, fmt.Errorf("build the schema validator: %w", err)
	}
	// XEmbeddedResource protects apiVersion, kind and metadata from pruning. Setting it once here
	// saves a copy of the schema for each object.
	root := *s
	root.XEmbeddedResource = true
	return &library{
		schema: &root,
		values: values{validate.NewSchemaValidator(openAPI, nil, "", strfmt.Default)},
		rules:  cel.NewValidator(s, true, celconfig.PerCallLimit),
	}, nil
}

// values adapts a SchemaValidator to the interface that ValidateCustomResource takes.
type values struct{ schema *validate.SchemaValidator }

func (v values) Validate(value any, _ ...validation.ValidationOption) *validate.Result {
	return v.schema.Validate(value)
}

// Admit prunes, defaults and validates u in place, and may modify it even if it is invalid. If old is
// not nil, u is validated as an update of old, which must have been admitted at the same version. A
// status subresource is dropped. Metadata is neither pruned nor validated.
//
// Admit returns the sorted paths of the pruned unknown fields, and the validation errors.
func (v *Validator) Admit(ctx context.Context, u, old *unstructured.Unstructured) (unknown []string, errs field.ErrorList) {
	ver, err := v.version(u)
	if err != nil {
		return nil, field.ErrorList{err}
	}
	if ver.hasStatus {
		delete(u.Object, "status")
	}
	if ver.fastPath != nil && ver.fastPath.Pass(u.Object) {
		return nil, nil
	}
	lib, compileErr := ver.library()
	if compileErr != nil {
		return nil, field.ErrorList{notCompiled(u.GroupVersionKind(), compileErr)}
	}
	return lib.admit(ctx, u.Object, old)
}

func (l *library) admit(ctx context.Context, obj map[string]any, old *unstructured.Unstructured) (unknown []string, errs field.ErrorList) {
	unknown = pruning.PruneWithOptions(obj, l.schema, false, structural.UnknownFieldPathOptions{TrackUnknownFieldPaths: true})
	defaulting.PruneNonNullableNullsWithoutDefaults(obj, l.schema)
	defaulting.Default(obj, l.schema)

	errs = validation.ValidateCustomResource(nil, obj, l.values)
	errs = append(errs, listtype.ValidateListSetsAndMaps(nil, l.schema, obj)...)
	if l.rules != nil && !blocksRules(errs) {
		var before any
		if old != nil {
			before = old.Object
		}
		broken, _ := l.rules.Validate(ctx, nil, l.schema, obj, before, celconfig.RuntimeCELCostBudget)
		errs = append(errs, broken...)
	}
	slices.SortStableFunc(errs, compareErrors)
	return unknown, errs
}

// UsesOld reports whether u's schema has a transition rule, in which case Admit needs the old object.
func (v *Validator) UsesOld(u *unstructured.Unstructured) bool {
	ver, err := v.version(u)
	return err == nil && ver.usesOld
}

func (v *Validator) version(u *unstructured.Unstructured) (*version, *field.Error) {
	gvk := u.GroupVersionKind()
	lazy, ok := v.versions[gvk]
	if !ok {
		path := field.NewPath("apiVersion")
		if served := v.served[gvk.GroupKind()]; served != nil {
			return nil, field.NotSupported(path, u.GetAPIVersion(), withGroup(gvk.Group, served))
		}
		return nil, field.Invalid(path, u.GetAPIVersion(), "has no kind "+gvk.Kind)
	}
	ver, err := lazy()
	if err != nil {
		return nil, notCompiled(gvk, err)
	}
	return ver, nil
}

func notCompiled(gvk schema.GroupVersionKind, err error) *field.Error {
	return field.InternalError(nil, fmt.Errorf("compile the rules of %s: %w", gvk, err))
}

func withGroup(group string, versions []string) []string {
	out := make([]string, len(versions))
	for i, v := range versions {
		out[i] = group + "/" + v
	}
	return out
}

// blocksRules reports whether errs has a type or size error, after which CEL rules cannot be
// evaluated. The error types match the API server's.
func blocksRules(errs field.ErrorList) bool {
	return slices.ContainsFunc(errs, func(e *field.Error) bool {
		switch e.Type { //nolint:exhaustive // other errors do not block CEL rules
		case field.ErrorTypeNotSupported, field.ErrorTypeRequired, field.ErrorTypeTooLong,
			field.ErrorTypeTooMany, field.ErrorTypeTypeInvalid:
			return true
		}
		return false
	})
}

// compareErrors orders errors by path and message, because the validators return them in map order.
func compareErrors(a, b *field.Error) int {
	return cmp.Or(cmp.Compare(a.Field, b.Field), cmp.Compare(a.ErrorBody(), b.ErrorBody()))
}

// usesOld reports whether any rule in s mentions oldSelf. It can give a false positive, for example
// for a string literal, but never a false negative.
func usesOld(s *structural.Structural) bool {
	found := false
	visitor := structural.Visitor{
		Structural: func(s *structural.Structural) bool {
			found = found || mentionsOld(s.XValidations)
			return false
		},
		NestedValueValidation: func(n *structural.NestedValueValidation) bool {
			found = found || mentionsOld(n.ValidationExtensions.XValidations)
			return false
		},
	}
	visitor.Visit(s)
	return found
}

func mentionsOld(rules apiextensionsv1.ValidationRules) bool {
	return slices.ContainsFunc(rules, func(r apiextensionsv1.ValidationRule) bool {
		return strings.Contains(r.Rule, "oldSelf")
	})
}
