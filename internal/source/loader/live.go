package loader

import (
	"context"
	"encoding/json"
	"fmt"
	"path"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing"
	"aether.io/aether/internal/routing/analyze"
	"aether.io/aether/internal/source"
	"aether.io/aether/internal/source/manifest"
)

// Collection is where an API server has the objects of a kind.
type Collection struct {
	Kind     object.Kind
	Path     string // of all namespaces
	Selector string // of fields: leaves out what can never be meant
	Optional bool   // see [source.Optional]
}

// Collections returns the collection of every kind, in the order of [routing.Kinds].
func Collections() []Collection {
	var out []Collection
	for _, d := range routing.Kinds() {
		root := "/apis"
		if d.Resource.Group == corev1.GroupName {
			root = "/api"
		}
		out = append(out, Collection{
			Kind:     d.Kind,
			Path:     path.Join(root, d.Resource.Group, d.Resource.Version, d.Resource.Resource),
			Selector: source.FieldSelector(d.Kind).String(),
			Optional: source.Optional(d),
		})
	}
	return out
}

// Live reads objects as an API server lists them. Core objects were judged by it, it may know
// fields that are not known here, and most of them are none of Aether's business; custom ones are judged as files are, by the definitions of
// the version that this is.
func (r *Reader) Live(ctx context.Context, kind object.Kind, items []json.RawMessage) ([]analyze.Document, error) {
	out := make([]analyze.Document, 0, len(items))
	for _, item := range items {
		d, err := r.live(ctx, kind, item)
		if err != nil {
			return nil, fmt.Errorf("read a %s as the API server lists it: %w", kind, err)
		}
		out = append(out, d...)
	}
	return out, nil
}

func (r *Reader) live(ctx context.Context, kind object.Kind, item json.RawMessage) ([]analyze.Document, error) {
	if o := core(kind); o != nil {
		if err := json.Unmarshal(item, o); err != nil {
			return nil, err
		}
		return []analyze.Document{{Key: object.Key{Kind: kind, Namespace: o.GetNamespace(), Name: o.GetName()}, Object: o}}, nil
	}
	docs, err := manifest.ParseJSON(item)
	if err != nil {
		return nil, err
	}
	var out []analyze.Document
	for i := range docs {
		raw := docs[i].Raw
		d := r.decode(ctx, &docs[i])
		if d.Object != nil {
			if err := known(d.Object, raw); err != nil {
				return nil, err
			}
		}
		out = append(out, d)
	}
	return out, nil
}

// core is an empty object of a kind that an API server has by itself; nil of any other.
func core(kind object.Kind) object.Object {
	d, ok := routing.Describe(kind)
	if !ok || d.Resource.Group != corev1.GroupName && d.Resource.Group != discoveryv1.GroupName {
		return nil
	}
	return d.New()
}

// known gives an object what a server sets and a manifest cannot: which of two is older decides
// who has a port.
func known(o object.Object, raw []byte) error {
	var of struct {
		Metadata metav1.ObjectMeta `json:"metadata"`
	}
	if err := json.Unmarshal(raw, &of); err != nil {
		return err
	}
	o.SetUID(of.Metadata.UID)
	o.SetGeneration(of.Metadata.Generation)
	o.SetCreationTimestamp(of.Metadata.CreationTimestamp)
	o.SetDeletionTimestamp(of.Metadata.DeletionTimestamp)
	return nil
}
