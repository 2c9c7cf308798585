// Package meshquota limits the memory that the Services of one namespace use on every node of the mesh.
// Older Services are admitted first. The registrar omits the others from its records, and the controller
// reports them. Both use this package, so that they agree (ADR 0067).
package meshquota

import (
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	"k8s.io/utils/ptr"

	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/quota"
	"aether.io/aether/internal/routing/store"
)

// Default is the quota in bytes for a node's Envoy that is limited to 1 GiB.
const Default = 384 << 20

// Estimated memory on each node, in bytes. The chart's upgrade check repeats these values.
const (
	PortSize     = 53_000 // a TCP port, for each cluster IP
	EndpointSize = 5_600  // an endpoint, for each of its ports
	affinitySize = 32_000 // the hash table of a port with session affinity
	headlessSize = 32_000 // the cluster of a pod behind a headless Service
	recordSize   = 200    // a TCP port of a headless Service
)

// Quota decides which Services the mesh holds.
type Quota struct {
	entries *store.Entries
	slices  incremental.Group[key.Name, string, slice] // by Service
	tracker *incremental.Quota[string, string, struct{}]

	request  *incremental.Collection[key.Name, int64]
	exceeded *incremental.Collection[key.Name, bool] // nil without a limit
}

// slice counts the content of an EndpointSlice.
type slice struct{ Ports, Endpoints int64 }

// New adds the quota to a graph. The limit is in bytes, and zero admits all Services.
func New(s *incremental.Graph, entries *store.Entries, limit int64) *Quota {
	q := &Quota{entries: entries}
	if limit == 0 {
		return q
	}
	q.tracker = incremental.NewQuota[string](limit, func(struct{}) int64 { return 0 }, strings.Compare)
	entries.Root(object.EndpointSlice, incremental.NewCollection(s, q.countSlice))
	q.request = incremental.NewCollection(s, q.computeRequest)
	entries.Root(object.Service, q.request)
	q.exceeded = incremental.NewCollection(s, q.computeExceeded)
	return q
}

// Exceeded reports whether a Service exceeds the quota of its namespace.
func (q *Quota) Exceeded(c *incremental.Node, service key.Name) bool {
	return q.exceeded != nil && q.exceeded.Get(c, service)
}

// Used returns the bytes of quota that a Service has been granted.
func (q *Quota) Used(c *incremental.Node, service key.Name) int64 {
	if q.exceeded == nil || q.exceeded.Get(c, service) {
		return 0
	}
	return q.request.Get(c, service)
}

// countSlice ignores quarantine, as computeRequest does, because the registrar has none.
func (q *Quota) countSlice(c *incremental.Node, n key.Name) struct{} {
	o, _, exists := store.Lookup[*discoveryv1.EndpointSlice](q.entries, c, n.Object(object.EndpointSlice))
	if !exists || o.Labels[discoveryv1.LabelServiceName] == "" {
		return struct{}{}
	}
	s := slice{Endpoints: int64(len(o.Endpoints))}
	for _, p := range o.Ports {
		if ptr.Deref(p.Protocol, corev1.ProtocolTCP) == corev1.ProtocolTCP {
			s.Ports++
		}
	}
	q.slices.Put(c, key.Name{Namespace: n.Namespace, Name: o.Labels[discoveryv1.LabelServiceName]}, n.Name, s)
	return struct{}{}
}

// computeRequest requests quota for a Service, and returns the amount.
func (q *Quota) computeRequest(c *incremental.Node, n key.Name) int64 {
	o, _, exists := store.Lookup[*corev1.Service](q.entries, c, n.Object(object.Service))
	if !exists || o.Spec.Type == corev1.ServiceTypeExternalName {
		return 0
	}
	var ports int64
	for i := range o.Spec.Ports {
		if mesh.IsTCP(&o.Spec.Ports[i]) {
			ports++
		}
	}
	perPort, perEndpoint := PortSize*int64(max(1, len(o.Spec.ClusterIPs))), int64(0)
	switch {
	case o.Spec.ClusterIP == corev1.ClusterIPNone || slices.Contains(o.Spec.ClusterIPs, corev1.ClusterIPNone):
		perPort, perEndpoint = recordSize, headlessSize
	case o.Spec.SessionAffinity == corev1.ServiceAffinityClientIP:
		perPort += affinitySize
	}
	size := ports * perPort
	for _, s := range q.slices.Each(c, n) {
		size += s.Endpoints * (perEndpoint + min(ports, s.Ports)*EndpointSize)
	}
	if size > 0 {
		q.tracker.Put(c, n.Namespace, n.Name, quota.Request[struct{}]{Age: o.CreationTimestamp.Unix(), Own: size})
	}
	return size
}

func (q *Quota) computeExceeded(c *incremental.Node, n key.Name) bool {
	if q.request.Get(c, n) == 0 {
		return false
	}
	granted, _ := q.tracker.Get(c, n.Namespace, n.Name)
	return !granted
}
