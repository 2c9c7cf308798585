package bundle

import (
	"cmp"
	"encoding/json"
	"errors"

	discoveryv1 "k8s.io/api/discovery/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/routing"
)

// objectsPart returns the name of the part that holds the objects of a kind.
func objectsPart(d object.Descriptor) string {
	return Name("objects", d.Resource.Resource+".json")
}

// bundledObject has the fields that decide whether an object belongs in a bundle.
type bundledObject struct {
	Metadata metav1.ObjectMeta `json:"metadata"`
	Spec     any               `json:"spec"`
}

// readBundled decodes as much as it can, because a manifest may be invalid.
func readBundled(item json.RawMessage) (o bundledObject) {
	_ = json.Unmarshal(item, &o)
	o.Metadata.Namespace = cmp.Or(o.Metadata.Namespace, metav1.NamespaceDefault)
	return o
}

// objects collects the objects that configure Aether. It includes Services, EndpointSlices and Namespaces only if
// Aether or those objects use them.
func (c *collector) objects(byKind map[object.Kind][]json.RawMessage) error {
	used := map[object.Key]bool{}
	for kind, items := range byKind {
		if kind == object.Service || kind == object.EndpointSlice || kind == object.Namespace {
			continue
		}
		for _, item := range items {
			o := readBundled(item)
			used[object.Key{Kind: object.Namespace, Name: o.Metadata.Namespace}] = true
			markReferences(o.Spec, o.Metadata.Namespace, used)
		}
	}
	var errs []error
	for _, d := range routing.Kinds() {
		items := slice.Filter(byKind[d.Kind], func(item json.RawMessage) bool { return isBundled(d.Kind, item, used) })
		if len(items) > 0 {
			errs = append(errs, c.archive.AddObjects(objectsPart(d), items))
		}
	}
	return errors.Join(errs...)
}

// markReferences marks each Service that a spec may refer to. The reference types of all kinds have a name,
// and an optional namespace and kind.
func markReferences(spec any, namespace string, used map[object.Key]bool) {
	switch v := spec.(type) {
	case []any:
		for _, item := range v {
			markReferences(item, namespace, used)
		}
	case map[string]any:
		text := func(field string) string { s, _ := v[field].(string); return s }
		if name := text("name"); name != "" && cmp.Or(object.Kind(text("kind")), object.Service) == object.Service {
			used[object.Key{Kind: object.Service, Namespace: cmp.Or(text("namespace"), namespace), Name: name}] = true
		}
		for _, item := range v {
			markReferences(item, namespace, used)
		}
	}
}

func isBundled(kind object.Kind, item json.RawMessage, used map[object.Key]bool) bool {
	if kind != object.Namespace && kind != object.Service && kind != object.EndpointSlice {
		return !kind.IsCredential()
	}
	meta := readBundled(item).Metadata
	if kind == object.Namespace {
		return used[object.Key{Kind: kind, Name: meta.Name}] || meta.Labels[mesh.ManagedLabel] != ""
	}
	if kind == object.EndpointSlice {
		meta.Name = meta.Labels[discoveryv1.LabelServiceName]
	}
	return used[object.Key{Kind: object.Service, Namespace: meta.Namespace, Name: meta.Name}] || meta.Labels["app.kubernetes.io/name"] == "aether"
}
