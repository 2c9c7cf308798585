// Package trustbundle decides which namespaces need the trust bundle ConfigMap that proxies mount,
// and which have one they no longer need. Package identity/ca/kube writes and deletes the
// ConfigMaps.
package trustbundle

import (
	"errors"
	"maps"
	"slices"
	"sync"

	corev1 "k8s.io/api/core/v1"

	cakube "aether.io/aether/internal/identity/ca/kube"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/infra"
)

// Name is the name of the trust bundle ConfigMap in every namespace.
const Name = cakube.BundleName

// Explain returns the effect and the fix of an error that keeps a namespace's trust bundle from being maintained.
func Explain(err error) string {
	if errors.Is(err, cakube.ErrNotManaged) {
		return "ConfigMap " + Name + " was not created by Aether and will not be updated. " +
			"Dedicated proxies in this namespace trust its contents, so new ones cannot connect. Delete it and Aether will recreate it"
	}
	return err.Error() + ". New dedicated proxies in this namespace need the current ConfigMap to connect. " +
		"Let the namespace's quota, admission policies and RBAC allow the request, or delete the ConfigMap if it is immutable"
}

// Gateways reports where dedicated Gateways exist.
type Gateways interface {
	DedicatedNamespaces() []string
	// Synced reports whether all Gateways are known.
	Synced() bool
}

// Tracker compares the existing trust bundles with the needed ones. It is safe for concurrent use.
type Tracker struct {
	releaseNamespace string
	gateways         Gateways

	mu       sync.Mutex
	existing map[string]bool // namespaces with a trust bundle that Aether manages
}

// New returns a Tracker that has seen no trust bundles yet.
func New(releaseNamespace string, gateways Gateways) *Tracker {
	return &Tracker{releaseNamespace: releaseNamespace, gateways: gateways, existing: map[string]bool{}}
}

// Observe records changes to trust bundle ConfigMaps and ignores other objects.
func (t *Tracker) Observe(changes []object.Change) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, c := range changes {
		if c.Key.Kind != object.ConfigMap || c.Key.Name != Name {
			continue
		}
		if m, ok := c.Object.(*corev1.ConfigMap); ok && m.Labels[infra.ManagedByLabel] == infra.FieldManager {
			t.existing[c.Key.Namespace] = true
		} else {
			delete(t.existing, c.Key.Namespace)
		}
	}
}

// Needed returns every namespace with a dedicated Gateway, and the release namespace.
func (t *Tracker) Needed() []string {
	return append(t.gateways.DedicatedNamespaces(), t.releaseNamespace)
}

// Unneeded returns the namespaces whose trust bundle can be deleted, sorted. It returns none until
// all Gateways are known.
func (t *Tracker) Unneeded() []string {
	if !t.gateways.Synced() {
		return nil
	}
	needed := t.Needed()
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.DeleteFunc(slices.Sorted(maps.Keys(t.existing)), func(ns string) bool { return slices.Contains(needed, ns) })
}
