package route

import (
	"cmp"
	"fmt"
	"unique"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
)

// namespaceQuota limits the memory that routes use on proxies that all namespaces share. Older routes
// are admitted first. The quota applies per route namespace. A quota per parent could be exhausted by
// one tenant of that parent, or multiplied by creating more parents.
type namespaceQuota struct {
	limit      int64  // bytes; zero means no quota
	proxy, fix string // for messages
	tracker    *incremental.Quota[string, object.Key, quotaItem]
}

func newQuota(limit int64, proxy, fix string) namespaceQuota {
	size := func(c quotaItem) int64 { return c.Value().size }
	return namespaceQuota{limit: limit, proxy: proxy, fix: fix, tracker: incremental.NewQuota[string](limit, size, func(a, b object.Key) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Kind, b.Kind))
	})}
}

func (q namespaceQuota) enabled() bool { return q.limit > 0 }

// sharedCluster is charged once per namespace, however many routes use it.
type sharedCluster struct {
	service key.Service
	extra   resource.Name // instead of service, for a cluster or secret of a policy
	size    int64
}

// quotaItem is a sharedCluster that is stored once for all routes.
type quotaItem = unique.Handle[sharedCluster]

// check returns a problem if a route's request exceeds the quota. The message omits the namespace's
// total usage; otherwise every route change would update the status of all rejected routes.
func (q namespaceQuota) check(c *incremental.Node, k object.Key) condition.Problem {
	if !q.enabled() {
		return condition.Problem{}
	}
	granted, alone := q.tracker.Get(c, k.Namespace, k)
	if granted {
		return condition.Problem{}
	}
	why := "together with the older routes in namespace " + k.Namespace
	if alone > q.limit {
		why = "by itself"
	}
	return condition.Problemf(ReasonQuotaExceeded, "the route needs about %s of memory on each %s, which %s exceeds the namespace quota of %s; %s",
		formatBytes(alone), q.proxy, why, formatBytes(q.limit), q.fix)
}

// formatBytes formats a number of bytes in Ki or Mi.
func formatBytes(n int64) string {
	if n < 1<<20 {
		return fmt.Sprintf("%dKi", (n+1<<10-1)>>10)
	}
	return fmt.Sprintf("%.1fMi", float64(n)/(1<<20))
}
