package translate

import (
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/report"
	"aether.io/aether/internal/routing/store"
)

func (tr *translator) Set(k object.Key, e store.Entry) { tr.entries.Set(k, e) }

func (tr *translator) Delete(k object.Key) { tr.entries.Delete(k) }

// put publishes the non-nil resources in scope s and returns their names.
func (tr *translator) put(c *incremental.Node, s scope.Scope, list ...*resource.Resource) []resource.Name {
	for _, r := range list {
		if r != nil {
			tr.resources.Put(c, Resource{Scope: s, Of: r.Name}, r)
		}
	}
	return resource.NamesOf(list...)
}

func (tr *translator) Resource(at Resource) *resource.Resource { return tr.resources.Get(at) }

func (tr *translator) putOne(c *incremental.Node, s scope.Scope, r *resource.Resource) {
	tr.put(c, s, r)
}

func (tr *translator) putStatus(c *incremental.Node, s report.Status) { tr.statuses.Put(c, s.Key, s) }
