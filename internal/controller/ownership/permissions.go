package ownership

import (
	"context"
	"time"
)

// Limits of the cache of permission checks.
const (
	allowedTTL           = 5 * time.Minute
	deniedTTL            = time.Minute
	maxCachedPermissions = 4096
)

// Permission is an RBAC permission that backs a claim. The zero value is permission to create
// TokenReviews, which every release has and which a namespace administrator cannot grant.
type Permission struct {
	Class     string // update the status of this GatewayClass
	Namespace string // list Gateways in this namespace, or in all for "*"
}

// authorized reports whether a Lease belongs to a real release that has access to at least one
// contested item. Otherwise anyone who can write a Lease in another release's namespace could stop this release.
func (c *Claim) authorized(ctx context.Context, e entry) (bool, error) {
	if c.c.HasPermission == nil || e.Namespace == c.c.Namespace {
		return true, nil
	}
	if ok, err := c.allowed(ctx, e.Namespace, Permission{}); err != nil || !ok {
		return false, err
	}
	items := common(c.c.Watches, e.Watches)
	if e.Watches.Namespaces == nil {
		items = []item{{namespace: everywhere}}
	} else if c.c.Watches.Namespaces == nil || len(items) == 0 {
		items = []item{{namespace: e.Namespace}} // every release watches its own namespace
	}
	for _, i := range items {
		if ok, err := c.allowed(ctx, e.Namespace, Permission{i.class, i.namespace}); err != nil || ok {
			return ok, err
		}
	}
	return false, nil
}

// allowed calls Config.HasPermission through a cache. Errors are not cached.
func (c *Claim) allowed(ctx context.Context, namespace string, r Permission) (bool, error) {
	key := [...]string{namespace, r.Class, r.Namespace}
	if cached, found := c.permissions.Get(key); found {
		return cached.(bool), nil
	}
	ok, err := c.c.HasPermission(ctx, namespace, r)
	if err != nil {
		return false, err
	}
	ttl := deniedTTL
	if ok {
		ttl = allowedTTL
	}
	c.permissions.Add(key, ok, ttl)
	return ok, nil
}
