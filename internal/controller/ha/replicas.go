package ha

import (
	"sync"

	discoveryv1 "k8s.io/api/discovery/v1"
	"k8s.io/utils/ptr"

	"aether.io/aether/internal/model/object"
)

// Replicas tracks whether proxies may be connected to other controller replicas, which are the
// ready pods in the discovery Service's EndpointSlices. It is safe for concurrent use.
type Replicas struct {
	namespace, service, self string

	mu        sync.Mutex
	withPeers map[object.Key]bool // EndpointSlices that list another ready pod
}

// NewReplicas tracks the pods behind a Service, except the pod named self.
func NewReplicas(namespace, service, self string) *Replicas {
	return &Replicas{namespace: namespace, service: service, self: self, withPeers: map[object.Key]bool{}}
}

// Observe applies object changes and reports whether the result of HasPeers changed.
func (r *Replicas) Observe(changes []object.Change) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	before := len(r.withPeers) > 0
	for _, c := range changes {
		if c.Key.Kind != object.EndpointSlice || c.Key.Namespace != r.namespace {
			continue
		}
		delete(r.withPeers, c.Key)
		s, ok := c.Object.(*discoveryv1.EndpointSlice)
		if !ok || s.Labels[discoveryv1.LabelServiceName] != r.service {
			continue
		}
		for _, e := range s.Endpoints {
			if ptr.Deref(e.Conditions.Ready, true) && e.TargetRef != nil && e.TargetRef.Name != r.self {
				r.withPeers[c.Key] = true
			}
		}
	}
	return len(r.withPeers) > 0 != before
}

// HasPeers reports whether any other replica is ready.
func (r *Replicas) HasPeers() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.withPeers) > 0
}
