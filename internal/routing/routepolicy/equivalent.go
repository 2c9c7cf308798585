package routepolicy

import (
	"reflect"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/store"
)

// Equivalent reports whether two policies differ only in their targets and precedence. Policies in different
// namespaces never do, because their references name different objects.
func (p *Policies) Equivalent(c *incremental.Node, a, b object.Key) bool {
	if a == b {
		return true
	}
	if a.Kind != b.Kind || a.Namespace != b.Namespace {
		return false
	}
	first, hasFirst := store.Get[object.Object](p.config.Entries, c, a)
	second, hasSecond := store.Get[object.Object](p.config.Entries, c, b)
	return hasFirst && hasSecond && reflect.DeepEqual(settingsOf(first).Interface(), settingsOf(second).Interface())
}

// settingsOf returns a shallow copy of a policy's spec with only its settings and options.
func settingsOf(o object.Object) reflect.Value {
	spec := reflect.New(specOf(o).Type()).Elem()
	spec.Set(specOf(o))
	for _, name := range []string{"TargetRefs", "Binding", "Merge"} {
		if field := spec.FieldByName(name); field.IsValid() {
			field.SetZero()
		}
	}
	return spec
}
