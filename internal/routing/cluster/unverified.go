package cluster

import (
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
)

// AllowsUnverifiedTLS reports whether a Gateway permits TLS to backends without verification.
func (t *Clusters) AllowsUnverifiedTLS(c *incremental.Node, gw key.Name) bool {
	return t.settings.Get(c, gw).UnverifiedTLS
}

// ForbidsUnverifiedTLS reports whether a Gateway's parameters explicitly rule out TLS without verification.
func (t *Clusters) ForbidsUnverifiedTLS(c *incremental.Node, gw key.Name) bool {
	return t.settings.Get(c, gw).NoUnverifiedTLS
}

// Unverified returns the variant of a cluster that uses TLS without verification. A port with a BackendTLSPolicy
// has none, even if that policy is invalid.
func (t *Clusters) Unverified(c *incremental.Node, k key.Service) key.Service {
	k.Unverified = true
	k.Unverified = t.backend.Get(c, k.Base()).Unverified
	return k
}
