package cache

import (
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
)

// Share adds r to every current and future scope. Later calls must use the same name. Unlike Publish,
// it leaves the watermark alone and may be called from any goroutine.
func (c *Cache) Share(r *resource.Resource) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.shared = r
	c.seq++
	for _, a := range c.scopes {
		c.put(a, r)
	}
}

// Put is like Share for a single scope, which it creates if necessary.
func (c *Cache) Put(s scope.Scope, r *resource.Resource) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.seq++
	c.put(c.ensureScope(s), r)
}

func (c *Cache) put(a *scopeState, r *resource.Resource) {
	if c.apply(a, resource.Delta{Changed: []*resource.Resource{r}}) {
		c.release(a)
	}
}

// seed adds the shared resource to a new scope. The caller must hold mu.
func (c *Cache) seed(a *scopeState) {
	if c.shared != nil {
		c.apply(a, resource.Delta{Changed: []*resource.Resource{c.shared}})
		c.seq++ // the caller may apply a delta next, which needs a number of its own
	}
}
