package workload

import (
	corev1 "k8s.io/api/core/v1"

	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/store"
)

// Namespaces decides which namespaces are managed, meaning that their pods belong in the mesh.
type Namespaces struct {
	entries *store.Entries
	enabled bool
	policy  mesh.Policy
	state   *incremental.Collection[string, namespaceState]
}

// namespaceState holds all that the mesh reads from a namespace, so that other label changes stop here.
type namespaceState struct {
	Exclusion     mesh.Exclusion
	Strict        bool
	HTTP          mesh.HTTPMode      // empty without the label
	DefaultAccess mesh.DefaultAccess // empty without the label
}

// NewNamespaces adds the namespace collection to a graph. If enabled is false, no namespace is managed.
func NewNamespaces(s *incremental.Graph, entries *store.Entries, enabled bool, policy mesh.Policy) *Namespaces {
	n := &Namespaces{entries: entries, enabled: enabled, policy: policy}
	n.state = incremental.NewCollection(s, n.compute)
	return n
}

// Managed reports whether the pods of a namespace belong in the mesh.
func (n *Namespaces) Managed(c *incremental.Node, namespace string) bool {
	return n.enabled && n.state.Get(c, namespace).Exclusion == ""
}

func (n *Namespaces) compute(c *incremental.Node, namespace string) namespaceState {
	policy, labels := n.policy, n.entries.NamespaceLabels(c, namespace)
	_, policy.Removing = store.Get[*corev1.ConfigMap](n.entries, c, RemovalKey(policy.ReleaseNamespace))
	if why := policy.ExcludeNamespace(namespace, labels); why != "" {
		return namespaceState{Exclusion: why}
	}
	return namespaceState{Strict: mesh.IsStrict(labels), HTTP: mesh.HTTPModeOf(labels), DefaultAccess: mesh.DefaultAccessOf(labels)}
}

// RemovalKey returns the key of [mesh.RemovalConfigMap]. The source must always deliver that object.
func RemovalKey(releaseNamespace string) object.Key {
	return object.Key{Kind: object.ConfigMap, Namespace: releaseNamespace, Name: mesh.RemovalConfigMap}
}
