package cluster

import (
	corev1 "k8s.io/api/core/v1"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/backend"
	"aether.io/aether/internal/routing/backendtls"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/store"
)

// computePort extracts one port, so that other changes to the Service do not propagate.
func (t *Clusters) computePort(c *incremental.Node, k key.Service) backend.Port {
	o, _ := store.Get[*corev1.Service](t.entries, c, k.Service.Object(object.Service))
	return backend.ReadPort(k, o)
}

// computeBackend adds the name and validity of the port's BackendTLSPolicy. It omits the TLS settings,
// which affect only the cluster and not its routes.
func (t *Clusters) computeBackend(c *incremental.Node, k key.Service) backend.Port {
	port := t.port.Get(c, k)
	if !k.Traffic.UsesBackendTLS() {
		return port
	}
	by := t.policies.For(c, backendtls.Target{Service: k.Service, Port: port.Name})
	var invalid condition.Problem
	if by != (key.Name{}) {
		invalid = t.policies.Get(c, by).Invalid
	}
	return port.WithPolicy(k, by, invalid)
}

// UsesTLS reports whether a valid BackendTLSPolicy applies to a Service port.
func (t *Clusters) UsesTLS(c *incremental.Node, k key.Service) bool {
	return t.backend.Get(c, k).Policy != key.Name{}
}
