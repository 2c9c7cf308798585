package admin

import (
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing"
	"aether.io/aether/internal/routing/route"
)

// parents returns the parentRefs of the routes among the given objects.
func (a *api) parents(objects map[object.Key]bool) map[string][]string {
	out := map[string][]string{}
	for _, kind := range routing.RouteKinds() {
		for _, o := range a.Objects(kind.Kind) {
			k := object.Key{Kind: kind.Kind, Namespace: o.GetNamespace(), Name: o.GetName()}
			if !objects[k] {
				continue
			}
			for _, ref := range kind.Spec(o).Parents {
				parent, _ := route.ParentOf(k.Namespace, &ref) // unsupported kinds are listed too
				out[k.String()] = append(out[k.String()], parent.Object(parent.Kind).String())
			}
		}
	}
	return out
}
