package route

import (
	"k8s.io/utils/ptr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/routing/backend"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
)

// parentKind holds every step that differs between the kinds of parent: the HTTP listeners of Gateways
// and ListenerSets, their layer 4 listeners, and Services. It knows no route kind.
type parentKind interface {
	binder
	admitter
	reporter
}

// binder attaches and compiles one route in isolation.
type binder interface {
	// bind completes a binding that has Ref and Parent. It returns false if this controller does not
	// manage the parent.
	bind(c *incremental.Node, from *source, b *binding) bool
	// resolve returns the cluster for a backendRef. The cluster is zero if the reference is malformed or
	// not permitted.
	resolve(c *incremental.Node, k object.Key, b *binding, ref *gatewayv1.BackendRef, use backend.Use) (key.Service, condition.Problem)
}

// admitter decides between competing routes, and serves the rest.
type admitter interface {
	// claim enters the route's bindings of this kind into conflicts and requests their quota.
	claim(c *incremental.Node, from *source, compiled route)
	// displaced returns a problem if other routes keep the binding from being served.
	displaced(c *incremental.Node, k object.Key, b *binding) condition.Problem
	// publish adds the binding to its route tables.
	publish(c *incremental.Node, k object.Key, b *binding)
}

// reporter supplies the inputs of a route's status.
type reporter interface {
	// requiredResources returns the resources that a proxy needs to serve the binding.
	requiredResources(c *incremental.Node, b *binding) []resource.Name
	// missing explains the endpoints that a cluster lacks.
	missing(c *incremental.Node, k key.Service) backend.Missing
}

// ParentOf returns the object that a parentRef of a route in the given namespace names, and
// reports whether routes can attach to its kind. A Service is a parent only if the mesh is enabled.
func ParentOf(namespace string, ref *gatewayv1.ParentReference) (key.Parent, bool) {
	p := key.Parent{Kind: object.Kind(ptr.Deref(ref.Kind, "Gateway")), Name: key.Resolve(namespace, ref.Namespace, ref.Name)}
	group := ptr.Deref(ref.Group, gatewayv1.GroupName)
	if p.Kind == object.Service {
		return p, group == "" || group == "core"
	}
	return p, group == gatewayv1.GroupName && (p.Kind == object.Gateway || p.Kind == object.ListenerSet)
}

// parentKind returns the implementation for a binding to a supported parent, or nil for a Service without
// the mesh.
func (r *Routes) parentKind(b *binding) parentKind {
	switch onService := b.Parent.Kind == object.Service; {
	case onService && (r.services == nil || b.Layer4 == nil):
		return r.services
	case b.Ingress != nil:
		return r.ingresses
	case b.Layer4 != nil:
		return r.layer4
	}
	return r.gateways
}
