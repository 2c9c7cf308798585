package webhook

import (
	"sync/atomic"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/object"
)

// ReleaseConfig caches the release namespace's effective MeshConfig, so that admission reviews do
// not wait for the pipeline's lock. It is safe for concurrent use.
type ReleaseConfig struct {
	key     object.Key
	current atomic.Pointer[configv1.MeshConfig]
}

// NewReleaseConfig returns an empty cache for the given release namespace.
func NewReleaseConfig(namespace string) *ReleaseConfig {
	return &ReleaseConfig{key: object.Key{Kind: object.MeshConfig, Namespace: namespace, Name: configv1.MeshConfigName}}
}

// Observe updates the cache from changes that have taken effect.
func (r *ReleaseConfig) Observe(changes []object.Change) {
	for _, c := range changes {
		if c.Key == r.key {
			config, _ := c.Object.(*configv1.MeshConfig)
			r.current.Store(config)
		}
	}
}

// Get returns the MeshConfig, or nil if there is none. The caller must not modify it.
func (r *ReleaseConfig) Get() *configv1.MeshConfig { return r.current.Load() }
