package cache

import (
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
)

// SetResource adds or replaces a resource that does not come from the source, so the watermark stays
// unchanged. It may overlap with Publish.
func (c *Cache) SetResource(s scope.Scope, r *resource.Resource) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.seq++
	if a := c.ensureScope(s); a.Apply(resource.Delta{Changed: []*resource.Resource{r}}, c.seq) {
		c.release(a)
	}
}
