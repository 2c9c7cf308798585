// Package store holds the input objects of the routing graph and evaluates ReferenceGrants.
package store

import (
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
)

// Entry is an object with its validation and quarantine state.
type Entry struct {
	Object             object.Object // the version in effect; nil if no version was ever valid
	Generation         int64         // the newest generation, which may differ from that of Object
	UID                types.UID     // the newest version's UID
	Rejection          string        // why the newest version failed validation, if it did
	RejectedGeneration int64         // zero if no version is rejected or its generation is unknown
	// Quarantined means that the object gets a status but must not generate resources.
	Quarantined bool
}

// Entries holds all input objects.
type Entries struct {
	objects incremental.Input[object.Key, Entry]
	roots   map[object.Kind][]Root[object.Key]
	grants  incremental.Group[string, string, *gatewayv1.ReferenceGrant] // by namespace
}

// Root is a collection that has a node for every object of a kind.
type Root[K comparable] interface {
	Pin(K)
	Unpin(K)
}

// byName adapts a collection that holds objects of a single kind.
type byName struct{ root Root[key.Name] }

func (r byName) Pin(k object.Key)   { r.root.Pin(key.NameOf(k)) }
func (r byName) Unpin(k object.Key) { r.root.Unpin(key.NameOf(k)) }

// New returns an empty store and adds the ReferenceGrant index to a graph.
func New(s *incremental.Graph) *Entries {
	e := &Entries{roots: map[object.Kind][]Root[object.Key]{}}
	e.Root(object.ReferenceGrant, incremental.NewCollection(s, e.computeGrant))
	return e
}

// Root makes each collection compute a node for every object of a kind. Call it before the first Set.
func (e *Entries) Root(kind object.Kind, list ...Root[key.Name]) {
	for _, r := range list {
		e.RootByKey(kind, byName{r})
	}
}

// RootByKey is like [Entries.Root] for collections that hold objects of several kinds.
func (e *Entries) RootByKey(kind object.Kind, list ...Root[object.Key]) {
	e.roots[kind] = append(e.roots[kind], list...)
}

// Set stores the entry for k.
func (e *Entries) Set(k object.Key, entry Entry) {
	if e.objects.Set(k, entry) {
		for _, f := range e.roots[k.Kind] {
			f.Pin(k)
		}
	}
}

// Delete removes the entry for k.
func (e *Entries) Delete(k object.Key) {
	if e.objects.Delete(k) {
		for _, f := range e.roots[k.Kind] {
			f.Unpin(k)
		}
	}
}

// Lookup returns an object and its entry, even if it is quarantined. Use it to compute status.
func Lookup[T object.Object](e *Entries, c *incremental.Node, k object.Key) (T, Entry, bool) {
	entry, exists := e.objects.Get(c, k)
	o, typed := entry.Object.(T)
	return o, entry, exists && typed
}

// Get returns an object, or false if it is missing or quarantined without a replacement.
func Get[T object.Object](e *Entries, c *incremental.Node, k object.Key) (T, bool) {
	o, entry, exists := Lookup[T](e, c, k)
	if !exists || entry.Quarantined {
		var zero T
		return zero, false
	}
	return o, true
}

// Rejection returns the reason why the newest version of k failed validation, or "".
func (e *Entries) Rejection(c *incremental.Node, k object.Key) string {
	entry, _ := e.objects.Get(c, k)
	return entry.Rejection
}

// Terminating reports whether a namespace is being deleted.
func (e *Entries) Terminating(c *incremental.Node, namespace string) bool {
	o, exists := Get[*corev1.Namespace](e, c, object.Key{Kind: object.Namespace, Name: namespace})
	return exists && o.DeletionTimestamp != nil
}

// NamespaceLabels returns the labels of a namespace. Without a Namespace object, it returns the
// label that Kubernetes sets on every namespace.
func (e *Entries) NamespaceLabels(c *incremental.Node, namespace string) labels.Set {
	if o, exists := Get[*corev1.Namespace](e, c, object.Key{Kind: object.Namespace, Name: namespace}); exists {
		return o.Labels
	}
	return labels.Set{corev1.LabelMetadataName: namespace}
}
