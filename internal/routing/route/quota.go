package route

import (
	"cmp"
	"fmt"
	"slices"

	"aether.io/aether/internal/envoy/footprint"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/quota"
)

// newQuota creates the tracker for the memory that routes use on each shared proxy. Older routes
// are admitted first. The quota applies per route namespace. A quota per Gateway could be
// exhausted by one tenant of that Gateway, or multiplied by creating more Gateways.
func newQuota(limit int64) *incremental.Quota[string, object.Key, sharedCluster] {
	return incremental.NewQuota[string](limit, func(c sharedCluster) int64 { return c.size }, func(a, b object.Key) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Kind, b.Kind))
	})
}

// sharedCluster is charged once per namespace, however many routes use it.
type sharedCluster struct {
	service key.Service
	size    int64
}

func (b binding) usesSharedProxies() bool {
	return len(b.Hosts) > 0 && slices.ContainsFunc(b.Scopes, scope.Scope.IsSharedPool)
}

// requestQuota requests memory for a route's clusters and for its matches in each virtual host.
func (r *Routes) requestQuota(c *incremental.Node, k object.Key, compiled route) {
	if r.config.SharedMemory == 0 {
		return
	}
	request := quota.Request[sharedCluster]{Age: compiled.Created}
	hosts, clusters := map[key.Host]none{}, map[key.Service]none{}
	for _, b := range compiled.Parents {
		if !b.usesSharedProxies() {
			continue
		}
		size := int64(footprint.Host)
		for _, m := range b.Rules.Matches {
			size += m.Footprint
		}
		for _, h := range b.Hosts {
			if _, counted := hosts[h]; !counted {
				hosts[h] = none{}
				request.Own += size
			}
		}
		for _, service := range b.Rules.Backends {
			clusters[service] = none{}
		}
	}
	if len(hosts) == 0 {
		return
	}
	for _, s := range key.Sorted(clusters, key.Service.Compare) {
		request.Items = append(request.Items, sharedCluster{s, r.config.Clusters.Footprint(c, s)})
	}
	r.quota.Put(c, k.Namespace, k, request)
}

// checkQuota returns a problem if a binding exceeds the quota. The message omits the namespace's
// total usage; otherwise every route change would update the status of all rejected routes.
func (r *Routes) checkQuota(c *incremental.Node, k object.Key, b binding) condition.Problem {
	if r.config.SharedMemory == 0 || !b.usesSharedProxies() {
		return condition.Problem{}
	}
	granted, alone := r.quota.Get(c, k.Namespace, k)
	if granted {
		return condition.Problem{}
	}
	why := "together with the older routes in namespace " + k.Namespace
	if alone > r.config.SharedMemory {
		why = "by itself"
	}
	return condition.Problemf(ReasonQuotaExceeded, "the route needs about %s of memory on each shared proxy, which %s exceeds the namespace quota of %s; "+
		"use fewer hostnames, matches, regular expressions, backends or backend CA certificates, delete unused routes in the namespace, or attach the route to a Gateway with dedicated proxies",
		formatBytes(alone), why, formatBytes(r.config.SharedMemory))
}

// formatBytes formats a number of bytes in Ki or Mi.
func formatBytes(n int64) string {
	if n < 1<<20 {
		return fmt.Sprintf("%dKi", (n+1<<10-1)>>10)
	}
	return fmt.Sprintf("%.1fMi", float64(n)/(1<<20))
}
