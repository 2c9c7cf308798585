package route

import (
	"slices"

	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/backend"
	"aether.io/aether/internal/routing/cluster"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/httprule"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
)

// rules holds the rules of a route, compiled for one parent.
type rules struct {
	httprule.Set
	Referenced []key.Service // the Service ports that the route is permitted to reference
}

// footprint estimates the bytes of Envoy memory that the matches use in one virtual host.
func (r rules) footprint() (size int64) {
	for _, m := range r.Matches {
		size += m.Footprint
	}
	return size
}

// source is a route while it is being attached.
type source struct {
	key      object.Key
	object   object.Object
	kind     Kind
	spec     Spec
	variants []variant
}

// variant holds the rules for the bindings that resolve backends alike.
type variant struct {
	id key.Parent
	rules
}

// compile compiles the route for a binding. Bindings that resolve backends alike pass the same id,
// and share a result.
func (s *source) compile(c *incremental.Node, parents parentKind, b *binding, id key.Parent) rules {
	if i := slices.IndexFunc(s.variants, func(v variant) bool { return v.id == id }); i >= 0 {
		return s.variants[i].rules
	}
	out := s.compileFor(c, parents, b)
	s.variants = append(s.variants, variant{id, out})
	return out
}

func (s *source) compileFor(c *incremental.Node, parents parentKind, b *binding) (out rules) {
	out.Set = s.kind.Compile(s.object, func(ref *gatewayv1.BackendRef, use backend.Use) (key.Service, condition.Problem) {
		service, problem := parents.resolve(c, s.key, b, ref, use)
		if service != (key.Service{}) {
			out.Referenced = append(out.Referenced, service.Base())
		}
		return service, problem
	})
	// The three lists are often equal, and the route then retains only one.
	for _, list := range []*[]key.Service{&out.Weighted, &out.Referenced} {
		if slices.Equal(*list, out.Backends) {
			*list = slices.Clip(out.Backends)
		}
	}
	return out
}

// servicePort validates a backendRef and checks ReferenceGrants, which the route's own namespace and the
// namespace open do not need. It does not read the Service.
func (r *Routes) servicePort(c *incremental.Node, from object.Key, ref *gatewayv1.BackendRef, open string) (key.Service, condition.Problem) {
	return r.config.Clusters.Reference(c, cluster.Referrer{Group: gatewayv1.GroupName, Key: from}, &ref.BackendObjectReference, open)
}
