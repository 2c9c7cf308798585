package delta

import (
	"aether.io/aether/internal/envoy/mesh"
	"aether.io/aether/internal/proxy/xds/kind"
)

// onDemand reports whether a resource is left out of its kind's wildcard subscription. Envoy gets it after
// subscribing to its name, and from then on gets its changes and its removal.
func (s *state) onDemand(name string) bool {
	if !s.isRequestable(name) {
		return false
	}
	t := s.entries[name].target()
	return t == nil || !mesh.IsPreloaded(t)
}

func (s *state) isRequestable(name string) bool {
	return s.kind == kind.Clusters && mesh.IsRequestable(name)
}

// demand handles the names in a request for a wildcard kind.
func (s *state) demand(subscribe, unsubscribe []string) {
	for _, n := range unsubscribe {
		delete(s.names, n) // Envoy keeps the resource, so it still needs the changes
	}
	for _, n := range subscribe {
		if !s.isRequestable(n) {
			continue
		}
		s.names[n] = struct{}{}
		if s.entries[n].target() == nil {
			s.have[n] = unknown // queues a removal, which fails the waiting connections before their timeout
		}
		s.touch(n, true)
	}
}
