package store

import (
	"k8s.io/utils/ptr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"
	gatewayv1beta1 "sigs.k8s.io/gateway-api/apis/v1beta1"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
)

// computeGrant indexes a ReferenceGrant by namespace. It accepts both v1 and the identical v1beta1,
// which is the storage version.
func (e *Entries) computeGrant(c *incremental.Node, n key.Name) struct{} {
	if o, exists := Get[*gatewayv1.ReferenceGrant](e, c, n.Object(object.ReferenceGrant)); exists {
		e.grants.Put(c, n.Namespace, n.Name, o)
	}
	if o, exists := Get[*gatewayv1beta1.ReferenceGrant](e, c, n.Object(object.ReferenceGrant)); exists {
		e.grants.Put(c, n.Namespace, n.Name, (*gatewayv1.ReferenceGrant)(o))
	}
	return struct{}{}
}

// Granted reports whether a Gateway API object of the given kind in namespace from may reference the
// core object to. References within a namespace need no grant.
func (e *Entries) Granted(c *incremental.Node, kind object.Kind, from string, toKind object.Kind, to key.Name) bool {
	return e.GrantedToGroup(c, gatewayv1.GroupName, kind, from, toKind, to)
}

// GrantedToGroup is like [Entries.Granted] for a kind of any API group.
func (e *Entries) GrantedToGroup(c *incremental.Node, group string, kind object.Kind, from string, toKind object.Kind, to key.Name) bool {
	if from == to.Namespace {
		return true
	}
	for _, g := range e.grants.All(c, to.Namespace) {
		if allowsFrom(g, group, kind, from) && allowsTo(g, toKind, to.Name) {
			return true
		}
	}
	return false
}

// GrantAllows reports whether g lets Gateway API objects of kind from, in namespace own, reference the
// core object to. The grant must be in the target's namespace.
func GrantAllows(g *gatewayv1.ReferenceGrant, from object.Kind, own string, kind object.Kind, to key.Name) bool {
	return allowsFrom(g, gatewayv1.GroupName, from, own) && allowsTo(g, kind, to.Name)
}

func allowsFrom(g *gatewayv1.ReferenceGrant, group string, kind object.Kind, namespace string) bool {
	for _, f := range g.Spec.From {
		if string(f.Group) == group && string(f.Kind) == string(kind) && string(f.Namespace) == namespace {
			return true
		}
	}
	return false
}

// allowsTo reports whether g covers the target. An entry without a name covers the whole kind.
func allowsTo(g *gatewayv1.ReferenceGrant, kind object.Kind, name string) bool {
	for _, t := range g.Spec.To {
		named := string(ptr.Deref(t.Name, ""))
		if t.Group == "" && string(t.Kind) == string(kind) && (named == "" || named == name) {
			return true
		}
	}
	return false
}
