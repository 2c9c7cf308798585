package snapshot

import (
	"fmt"
	"iter"
	"slices"

	"aether.io/aether/internal/model/resource"
)

// Store tracks the resources that a subscriber has received. The zero value is empty and ready to
// use. It is not safe for concurrent use.
type Store struct {
	set resource.Set
	res resource.Index
}

// NewStore returns a set that contains the given resources, typically restored from disk.
func NewStore(resources []*resource.Resource) *Store {
	h := &Store{}
	for _, r := range resources {
		h.put(r)
	}
	return h
}

// Version returns the version of the resource set, or "" if the set is empty.
func (h *Store) Version() string {
	if h.res.Len() == 0 {
		return ""
	}
	return h.set.Version()
}

// Len returns the number of resources.
func (h *Store) Len() int { return h.res.Len() }

// Get returns the resource of that name, or nil.
func (h *Store) Get(n resource.Name) *resource.Resource { return h.res.Get(n) }

// All yields the resources sorted by name.
func (h *Store) All() iter.Seq[*resource.Resource] {
	return func(yield func(*resource.Resource) bool) {
		for _, n := range slices.SortedFunc(h.res.Names(), resource.Name.Compare) {
			if !yield(h.res.Get(n)) {
				return
			}
		}
	}
}

// Apply applies an update and returns the actual changes, sorted by name. If the result would not
// match u.Version, it changes nothing and returns ErrVersion. The caller should then resubscribe with
// an empty version.
//
// The cost is proportional to the size of the update, plus the size of the set if u.Full is true.
func (h *Store) Apply(u resource.Update) (resource.Delta, error) {
	var d resource.Delta
	set := h.set
	in := make(map[resource.Name]struct{}, len(u.Changed))
	for _, r := range u.Changed {
		in[r.Name] = struct{}{}
		old := h.res.Get(r.Name)
		if old != nil && old.Hash == r.Hash {
			continue
		}
		if old != nil {
			set.Remove(old.Name, old.Hash)
		}
		set.Add(r.Name, r.Hash)
		d.Changed = append(d.Changed, r)
	}
	gone := u.Removed
	if u.Full {
		gone = nil
		for n := range h.res.Names() {
			if _, ok := in[n]; !ok {
				gone = append(gone, n)
			}
		}
	}
	for _, n := range gone {
		if old := h.res.Get(n); old != nil {
			set.Remove(n, old.Hash)
			d.Removed = append(d.Removed, n)
		}
	}
	if got := set.Version(); got != u.Version {
		return resource.Delta{}, fmt.Errorf("apply update: %w: announced %s, computed %s", ErrVersion, u.Version, got)
	}
	for _, n := range d.Removed {
		h.res.Delete(n)
	}
	for _, r := range d.Changed {
		h.store(r)
	}
	h.set = set
	slices.SortFunc(d.Changed, func(a, b *resource.Resource) int { return a.Compare(b.Name) })
	slices.SortFunc(d.Removed, resource.Name.Compare)
	return d, nil
}

func (h *Store) put(r *resource.Resource) {
	if old := h.res.Get(r.Name); old != nil {
		h.set.Remove(old.Name, old.Hash)
	}
	h.set.Add(r.Name, r.Hash)
	h.store(r)
}

func (h *Store) store(r *resource.Resource) {
	if h.res == nil {
		h.res = resource.Index{}
	}
	h.res.Put(r)
}
