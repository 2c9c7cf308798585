package load

import (
	"context"
	"encoding/json"
	"fmt"

	corev1 "k8s.io/api/core/v1"

	"aether.io/aether/internal/cli/remote"
	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/routing"
)

// Selected returns the documents of Config.Namespace, or all if that is empty. It fails if there are none, so that a
// misspelled namespace does not pass as healthy.
func (in *Input) Selected() ([]analyze.Document, error) {
	name := in.Config.Namespace
	if name == "" {
		return in.Documents, nil
	}
	list := slice.Filter(in.Documents, func(d analyze.Document) bool {
		return d.Key.Namespace == name || d.Key == object.Key{Kind: object.Namespace, Name: name} || d.Key == object.Key{} && d.File != ""
	})
	switch {
	case len(list) > 0:
		return list, nil
	case !in.Config.Lists(object.Service, name):
		return nil, &remote.PermissionError{Verb: "list", Resource: "services", Namespace: name}
	}
	return nil, fmt.Errorf("found no object of namespace %s in %s; check the name", name, in.Source)
}

// readNamespace adds the Namespace of a partial input. The role "view" may get it, but not list it.
func (in *Input) readNamespace(ctx context.Context) {
	if in.Config.Unlisted[object.Namespace] == "" {
		return
	}
	namespaces := remote.Collection{Resource: corev1.SchemeGroupVersion.WithResource("namespaces")}
	o, err := remote.Get[corev1.Namespace](ctx, in.cluster, namespaces, in.Config.Namespace)
	if err != nil || o == nil { // Unlisted already names the kind.
		return
	}
	in.Config.Partial[object.Namespace] = true
	in.Documents = append(in.Documents, analyze.Document{Key: object.Key{Kind: object.Namespace, Name: o.Name}, Object: o})
}

// storedObjects decodes the listed objects with their status, which the loader drops.
func storedObjects(listings map[object.Kind]remote.Listing) map[object.Key]object.Object {
	stored := map[object.Key]object.Object{}
	for _, d := range routing.Kinds() {
		for _, item := range listings[d.Kind].Items {
			o := d.New()
			err := json.Unmarshal(item, o)
			if err == nil { // The analysis reports undecodable objects.
				stored[object.Key{Kind: d.Kind, Namespace: o.GetNamespace(), Name: o.GetName()}] = o
			}
		}
	}
	return stored
}
