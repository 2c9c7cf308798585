package routepolicy

import (
	"reflect"
	"slices"
	"strings"

	"aether.io/aether/internal/model/object"
)

// fieldSet is a set of the top-level fields of a spec. Bit i stands for schema.fields[i].
type fieldSet uint64

// schema gives access to the settings in the spec of one kind. It uses reflection, so that precedence covers a
// field that is added later.
type schema struct {
	fields         []specField
	group          fieldSet // see [Kind.Group]
	beforeRedirect fieldSet // see [Kind.BeforeRedirect]
	essential      fieldSet // see [object.Descriptor.Essential]
	onService      fieldSet // see [Kind.ServiceRouteSetting]
	failClosed     bool
}

type specField struct {
	name  string
	index []int
}

// declaration holds the parts of a policy that decide its precedence.
type declaration struct {
	Fields         fieldSet // the settings that the policy has
	Binding, Merge bool
	FailClosed     bool // requests fail while the policy is unusable
}

func specOf(o object.Object) reflect.Value { return reflect.ValueOf(o).Elem().FieldByName("Spec") }

func newSchema(k Kind) schema {
	s := schema{failClosed: k.FailClosed}
	others := append([]string{"", "targetRefs", "binding", "merge"}, k.Options...)
	for _, f := range reflect.VisibleFields(specOf(k.New()).Type()) {
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		if slices.Contains(others, name) {
			continue
		}
		if slices.Contains(k.Group, name) {
			s.group |= 1 << len(s.fields)
		}
		if slices.Contains(k.BeforeRedirect, name) {
			s.beforeRedirect |= 1 << len(s.fields)
		}
		if slices.Contains(k.Essential, name) {
			s.essential |= 1 << len(s.fields)
		}
		if name == k.ServiceRouteSetting {
			s.onService = 1 << len(s.fields)
		}
		s.fields = append(s.fields, specField{name, f.Index})
	}
	return s
}

// read returns the declaration of a policy. An empty list counts as unset, because encoding omits it.
func (s schema) read(o object.Object) declaration {
	spec := specOf(o)
	merge := spec.FieldByName("Merge")
	d := declaration{Binding: spec.FieldByName("Binding").Bool(), Merge: !merge.IsValid() || merge.Bool()}
	for i, f := range s.fields {
		v := spec.FieldByIndex(f.index)
		if !v.IsZero() && (v.Kind() != reflect.Slice && v.Kind() != reflect.Map || v.Len() > 0) {
			d.Fields |= 1 << i
		}
	}
	d.FailClosed = s.failClosed || d.Fields&s.essential != 0
	return d
}

// covered returns the fields that a policy with the given fields overrides in another.
func (s schema) covered(set fieldSet) fieldSet {
	if set&s.group != 0 {
		return set | s.group
	}
	return set
}

func (s schema) names(set fieldSet) (names []string) {
	for i, f := range s.fields {
		if set&(1<<i) != 0 {
			names = append(names, f.name)
		}
	}
	return names
}

// with returns a shallow copy of a policy that has the given fields of another.
func (s schema) with(o object.Object, set fieldSet, from object.Object) object.Object {
	clone := reflect.New(reflect.TypeOf(o).Elem())
	clone.Elem().Set(reflect.ValueOf(o).Elem())
	out := clone.Interface().(object.Object)
	for i, f := range s.fields {
		if set&(1<<i) != 0 {
			specOf(out).FieldByIndex(f.index).Set(specOf(from).FieldByIndex(f.index))
		}
	}
	return out
}
