package standin

import (
	"encoding/json"
	"slices"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing"
)

// Essentials returns the fields of [object.Descriptor.Essential] that a JSON manifest has.
func Essentials(kind object.Kind, manifest []byte) []string {
	d, _ := routing.Describe(kind)
	var root struct {
		Spec map[string]json.RawMessage `json:"spec"`
	}
	if len(d.Essential) == 0 || json.Unmarshal(manifest, &root) != nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(d.Essential), func(name string) bool { return root.Spec[name] == nil })
}

// Exposes reports whether an invalid manifest needs a stand-in, because it has essential fields, and its last good
// version lacks one of those or one of its targets. lastGood may be nil.
func Exposes(kind object.Kind, invalid, lastGood []byte) bool {
	fields := Essentials(kind, invalid)
	return len(fields) > 0 && (lacks(Essentials(kind, lastGood), fields) || lacks(targetsOf(lastGood), targetsOf(invalid)))
}

func lacks[T comparable](list, wanted []T) bool {
	return slices.ContainsFunc(wanted, func(v T) bool { return !slices.Contains(list, v) })
}

// failure returns the directResponse of a stand-in, or nil if its kind needs none.
func failure(d object.Descriptor) json.RawMessage {
	if d.FailClosed {
		return nil
	}
	return json.RawMessage(`{"statusCode":500}`)
}
