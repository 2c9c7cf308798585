package loader

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing"
	"aether.io/aether/internal/source/gatewayfields"
	"aether.io/aether/internal/source/manifest"
)

// Collection describes how to list one kind from an API server.
type Collection struct {
	Kind object.Kind
	Path string // URL path across all namespaces
}

// Live converts the items of an API server list. Built-in objects are not validated again: the server
// has done that, it may know newer fields, and most are unrelated to Aether. Custom resources are
// validated against the embedded CRDs, like files.
func (r *Reader) Live(ctx context.Context, kind object.Kind, items []json.RawMessage) ([]analyze.Document, error) {
	out := make([]analyze.Document, 0, len(items))
	for _, item := range items {
		d, err := r.live(ctx, kind, item)
		if err != nil {
			return nil, fmt.Errorf("decode a %s from the API server: %w", kind, err)
		}
		out = append(out, d...)
	}
	return out, nil
}

func (r *Reader) live(ctx context.Context, kind object.Kind, item json.RawMessage) ([]analyze.Document, error) {
	if o := newBuiltin(kind); o != nil {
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
		docs[i].Stored = true
		d := r.decode(ctx, &docs[i])
		if slices.ContainsFunc(d.Problems, func(p analyze.LoadProblem) bool { return p.Experimental }) {
			// The cluster has the experimental CRDs, so the controller sees the object as it is stored.
			descriptor, _ := routing.Describe(kind)
			d.Object = descriptor.New()
			if err := gatewayfields.Unmarshal(raw, d.Object); err != nil {
				return nil, err
			}
		}
		d.Problems = slices.DeleteFunc(d.Problems, func(p analyze.LoadProblem) bool { return p.Pasted }) // stored objects have no lines or escapes
		if d.Object != nil {
			if err := copyServerMetadata(d.Object, raw); err != nil {
				return nil, err
			}
		}
		out = append(out, d)
	}
	return out, nil
}

// newBuiltin returns an empty object of a built-in kind, or nil for a custom resource.
func newBuiltin(kind object.Kind) object.Object {
	d, ok := routing.Describe(kind)
	if !ok || !slices.Contains([]string{corev1.GroupName, discoveryv1.GroupName, networkingv1.GroupName}, d.Resource.Group) {
		return nil
	}
	return d.New()
}

// copyServerMetadata restores the server-set metadata that decoding drops. Analysis needs it because,
// for example, the older Gateway wins a port conflict.
func copyServerMetadata(o object.Object, raw []byte) error {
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
