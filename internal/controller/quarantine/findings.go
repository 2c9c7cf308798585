package quarantine

import (
	"k8s.io/apimachinery/pkg/util/resourceversion"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/routing"
)

// Findings are the results that a controller replica shares with the others. They must not be modified.
type Findings struct {
	Entries map[object.Key]Entry
	// Rejected holds the resources that the replica's proxies reject and that it is not bisecting.
	Rejected map[resource.Name]resource.Hash
}

// Adopt adds the entries of another replica that match the objects' current content, and reports whether
// there were any. If both replicas have an entry, the newer fallback wins, so that they converge. It ends
// a bisection of the affected resource, which restarts if proxies still reject the resource.
func (c *Bisector) Adopt(entries map[object.Key]Entry) (changed bool) {
	for k, theirs := range entries {
		if ours, known := c.entries[k]; known && !theirs.newerThan(ours, k.Kind) {
			continue
		}
		if o := c.newest(k); o == nil || ContentOf(o) != theirs.Content {
			continue
		}
		c.entries[k], changed = theirs, true
		if c.running != nil && c.running.target == theirs.Resource {
			c.running = nil
		}
	}
	return changed
}

// newerThan reports whether e has the newer fallback. Versions of an Ingress that differ only in their annotations
// have the same generation.
func (e Entry) newerThan(o Entry, kind object.Kind) bool {
	d, _ := routing.Describe(kind)
	if !d.ConfiguredByAnnotations || e.Fallback == nil || e.generation() != o.generation() {
		return e.generation() > o.generation()
	}
	order, err := resourceversion.CompareResourceVersion(e.Fallback.GetResourceVersion(), o.Fallback.GetResourceVersion())
	return err == nil && order > 0
}

// generation returns the generation of the fallback version, or -1 if there is none.
func (e Entry) generation() int64 {
	if e.Fallback == nil {
		return -1
	}
	return e.Fallback.GetGeneration()
}

// Abandon ends the running bisection without a result.
func (c *Bisector) Abandon() { c.running = nil }
