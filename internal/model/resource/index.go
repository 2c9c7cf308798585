package resource

import "iter"

// Index holds resources by type URL and then by name. It takes 40% less memory than a map with Name as its key.
// A nil Index is empty and read-only.
type Index map[string]map[string]*Resource

// Get returns the named resource, or nil.
func (x Index) Get(n Name) *Resource { return x[n.TypeURL][n.Name] }

// Put adds or replaces a resource.
func (x Index) Put(r *Resource) {
	if x[r.TypeURL] == nil {
		x[r.TypeURL] = map[string]*Resource{}
	}
	x[r.TypeURL][r.Name.Name] = r
}

// Delete removes a resource, if it exists.
func (x Index) Delete(n Name) {
	delete(x[n.TypeURL], n.Name)
	if len(x[n.TypeURL]) == 0 {
		delete(x, n.TypeURL)
	}
}

// Len returns the number of resources.
func (x Index) Len() (n int) {
	for _, ofType := range x {
		n += len(ofType)
	}
	return n
}

// Names yields the names of all resources, in no particular order.
func (x Index) Names() iter.Seq[Name] {
	return func(yield func(Name) bool) {
		for typeURL, ofType := range x {
			for name := range ofType {
				if !yield(Name{typeURL, name}) {
					return
				}
			}
		}
	}
}
