package migrate

import (
	"fmt"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing"
)

// Numbered appends a number to a name from 2 on. It shortens a name that would be too long.
func Numbered(name string, n int) string {
	suffix := ""
	if n > 1 {
		suffix = fmt.Sprintf("-%d", n)
	}
	return strings.TrimRight(name[:min(len(name), validation.DNS1123SubdomainMaxLength-len(suffix))], ".-") + suffix
}

// FreeKey returns the wanted key, with the first numbered name that is not taken.
func FreeKey(wanted object.Key, taken func(object.Key) bool) object.Key {
	k := wanted
	for n := 1; ; n++ {
		k.Name = Numbered(wanted.Name, n)
		if !taken(k) {
			return k
		}
	}
}

// Identify sets the kind and the name of an object.
func Identify(k object.Key, o object.Object) object.Object {
	d, _ := routing.Describe(k.Kind)
	o.GetObjectKind().SetGroupVersionKind(d.Resource.GroupVersion().WithKind(string(k.Kind)))
	o.SetNamespace(k.Namespace)
	o.SetName(k.Name)
	return o
}

// KeyOf returns the key of an object of the given kind.
func KeyOf(kind object.Kind, o object.Object) object.Key {
	return object.Key{Kind: kind, Namespace: o.GetNamespace(), Name: o.GetName()}
}

// KindOf returns the kind that [Identify] has set.
func KindOf(o object.Object) object.Kind {
	return object.Kind(o.GetObjectKind().GroupVersionKind().Kind)
}
