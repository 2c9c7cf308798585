package translate

import (
	"slices"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/report"
	"aether.io/aether/internal/routing/store"
)

// Set stores the entry for k.
func (u *Units) Set(k object.Key, e store.Entry) { u.entries.Set(k, e) }

// Delete removes the entry for k.
func (u *Units) Delete(k object.Key) { u.entries.Delete(k) }

// put publishes the non-nil resources in scope s and returns their names.
func (u *Units) put(c *incremental.Cell, s scope.Scope, list ...*resource.Resource) []resource.Name {
	for _, r := range list {
		if r != nil {
			u.world.Put(c, Resource{Scope: s, Of: r.Name}, r)
		}
	}
	return names(list...)
}

// Resource returns a published resource, or nil.
func (u *Units) Resource(at Resource) *resource.Resource { return u.world.Get(at) }

func (u *Units) putOne(c *incremental.Cell, s scope.Scope, r *resource.Resource) { u.put(c, s, r) }

func (u *Units) say(c *incremental.Cell, s report.Status) { u.statuses.Put(c, s.Key, s) }

// names returns the sorted names of the non-nil resources.
func names(list ...*resource.Resource) []resource.Name {
	var out []resource.Name
	for _, r := range list {
		if r != nil {
			out = append(out, r.Name)
		}
	}
	return sorted(out)
}

func sorted(list []resource.Name) []resource.Name {
	slices.SortFunc(list, resource.Name.Compare)
	return slices.Compact(list)
}
