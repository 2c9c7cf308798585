package migrate

import (
	"encoding/json"
	"fmt"
	"maps"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing"
	"aether.io/aether/internal/routing/foreign"
)

// Edit adds a copy of an existing object to the result, and returns it. Later calls return the same copy.
func Edit[T object.Object](c *Conversion, kind object.Kind, original T) T {
	k := KeyOf(kind, original)
	if out := c.byKey[k]; out != nil {
		return out.object.(T)
	}
	s, o := c.Native(k), original.DeepCopyObject().(T)
	setAnnotation(o, foreign.EditedAnnotation, "true")
	s.put(k, o)
	if c.inputs[k] == nil {
		s.Differs("", "is not in the input, so applying the printed object can remove its other labels and annotations; merge the two")
		return o
	}
	for _, p := range c.inputs[k].Problems {
		if p.Unknown {
			s.Unsupported(p.Path, "the printed object lacks this field: %s", p.Message)
		}
	}
	return o
}

// schemaDefaults holds the JSON of the values that the Gateway API's CRDs add, by parent and field.
var schemaDefaults = map[string]map[string]string{
	"parentRefs":      {"group": `"` + gatewayv1.GroupName + `"`, "kind": `"Gateway"`},
	"backendRefs":     {"group": `""`, "kind": `"Service"`, "weight": `1`},
	"certificateRefs": {"group": `""`, "kind": `"Secret"`},
	"listeners":       {"allowedRoutes": `{"namespaces":{"from":"Same"}}`},
	"rules":           {"matches": `[{"path":{"type":"PathPrefix","value":"/"}}]`},
}

// shorten returns a copy of an object without the status, the metadata and the defaults that an API server adds.
func shorten(k object.Key, o object.Object) (object.Object, error) {
	fields, err := runtime.DefaultUnstructuredConverter.ToUnstructured(o)
	if err != nil {
		return nil, fmt.Errorf("encode %s: %w", k, err)
	}
	delete(fields, "metadata")
	delete(fields, "status")
	d, _ := routing.Describe(k.Kind)
	if d.Resource.Group == gatewayv1.GroupName {
		dropDefaults("", fields)
	}
	short := d.New()
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(fields, short); err != nil {
		return nil, fmt.Errorf("decode %s: %w", k, err)
	}
	meta := metav1.ObjectMeta{Labels: maps.Clone(o.GetLabels()), Annotations: maps.Clone(o.GetAnnotations())}
	delete(meta.Labels, corev1.LabelMetadataName)
	delete(meta.Annotations, corev1.LastAppliedConfigAnnotation)
	short.SetLabels(meta.Labels)
	short.SetAnnotations(meta.Annotations)
	return Identify(k, short), nil
}

func dropDefaults(parent string, value any) {
	switch value := value.(type) {
	case []any:
		for _, item := range value {
			dropDefaults(parent, item)
		}
	case map[string]any:
		for name, byDefault := range schemaDefaults[parent] {
			if text, err := json.Marshal(value[name]); err == nil && string(text) == byDefault {
				delete(value, name)
			}
		}
		for name, field := range value {
			dropDefaults(name, field)
		}
	}
}
