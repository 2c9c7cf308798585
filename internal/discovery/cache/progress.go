package cache

import (
	"slices"

	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
)

// Position returns the sequence number of the last Publish call that changed the scope, or 0 if the
// scope does not exist.
func (c *Cache) Position(s scope.Scope) uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	if a := c.scopes[s]; a != nil {
		return a.Seq()
	}
	return 0
}

// Progress reports how many of the scope's connected proxies have applied all changes up to position,
// and how many also run the current content of the named resources. Names that are no longer in the
// scope are ignored.
func (c *Cache) Progress(s scope.Scope, position uint64, names []resource.Name) fleet.Progress {
	c.mu.Lock()
	defer c.mu.Unlock()
	var out fleet.Progress
	a := c.scopes[s]
	if a == nil {
		return out
	}
	need := position
	for _, n := range names {
		_, seq := a.Current(n)
		need = max(need, seq)
	}
	for _, p := range a.proxies {
		if !p.connected() {
			continue
		}
		out.Connected++
		if p.answered.After(out.At) {
			out.At = p.answered
		}
		out.Differed = max(out.Differed, p.initialDiff)
		rejects := false
		for _, n := range names {
			if len(p.rejected) > 0 && p.rejects(n) {
				rejects = true
				out.Refused = append(out.Refused, n)
			}
		}
		if !p.acked || p.reached() < position || len(p.pending) > 0 {
			continue
		}
		out.Reached++
		if !rejects && p.reached() >= need && !p.holdsRejected(names) {
			out.Running++
		}
	}
	slices.SortFunc(out.Refused, resource.Name.Compare)
	out.Refused = slices.Compact(out.Refused)
	return out
}
