// Package policy implements the behavior that all policy kinds share (GEP-713): finding the
// policy for a target, resolving conflicts and reporting status per ancestor. The package of each
// kind interprets that kind's settings.
package policy

import (
	"fmt"

	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"
	"sigs.k8s.io/gateway-api/pkg/features"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
)

// Kind describes one policy kind.
type Kind struct {
	object.Descriptor
	// Features lists the conformance features that the kind implements.
	Features []features.FeatureName
	// References returns the targets of a policy and the other objects that it references.
	References func(object.Object) []Reference
}

// Reference is a reference from a policy to another object.
type Reference struct {
	Path string // field path within the policy
	To   gatewayv1.LocalObjectReference
	// Namespace and Port are set only for a backend. An empty Namespace means that of the policy.
	Namespace string
	Port      int32
}

// Target is an object, or one section of it, to which a policy attaches.
type Target struct {
	Object  object.Key
	Section string // empty for the whole object
}

// String describes the target for messages.
func (t Target) String() string {
	whole := fmt.Sprintf("%s %s/%s", t.Object.Kind, t.Object.Namespace, t.Object.Name)
	if t.Section == "" {
		return whole
	}
	return "section " + t.Section + " of " + whole
}

// Index finds the policy of one kind that applies to a target.
type Index struct {
	attached incremental.Group[Target, key.Name, int64] // creation time of each policy
	winner   *incremental.Collection[Target, key.Name]
}

// NewIndex adds an index to a graph. Add it after the collection that calls [Index.Attach].
func NewIndex(s *incremental.Graph) *Index {
	x := &Index{}
	x.winner = incremental.NewCollection(s, func(c *incremental.Node, t Target) key.Name {
		return key.Oldest(x.attached.All(c, t))
	})
	return x
}

// Attach records that a policy, created at the given Unix time, names a target. Attach invalid
// policies too: otherwise a newer policy, or no policy, would silently take their place.
func (x *Index) Attach(c *incremental.Node, t Target, name key.Name, created int64) {
	x.attached.Put(c, t, name, created)
}

// Winner returns the oldest policy that names exactly this target, or the zero name.
func (x *Index) Winner(c *incremental.Node, t Target) key.Name { return x.winner.Get(c, t) }

// Effective returns the policy that applies to a target, or the zero name. A section without a
// policy of its own inherits the policy of the whole object.
func (x *Index) Effective(c *incremental.Node, t Target) key.Name {
	if n := x.Winner(c, t); n != (key.Name{}) {
		return n
	}
	return x.Winner(c, Target{Object: t.Object})
}
