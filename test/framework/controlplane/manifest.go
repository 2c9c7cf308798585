package controlplane

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing"
	"aether.io/aether/test/framework/must"
)

// Changes parses YAML documents for a routing graph. It applies none of the API server's defaults.
func Changes(t testing.TB, manifests ...string) (changes []object.Change) {
	t.Helper()
	for document := range strings.SplitSeq(strings.Join(manifests, "\n---\n"), "\n---\n") {
		var meta metav1.TypeMeta
		must.NoError(t, yaml.Unmarshal([]byte(document), &meta))
		kind, known := routing.Describe(object.Kind(meta.Kind))
		if !known {
			kind = routing.PodKind()
		}
		o := kind.New()
		must.NoError(t, yaml.UnmarshalStrict([]byte(document), o))
		changes = append(changes, object.Change{Key: object.Key{Kind: kind.Kind, Namespace: o.GetNamespace(), Name: o.GetName()}, Object: o})
	}
	return changes
}
