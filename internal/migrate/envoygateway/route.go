package envoygateway

import (
	"slices"

	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/utils/ptr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/routing/hostname"
	"aether.io/aether/internal/routing/key"
)

// route gives access to the parts that all kinds of routes have.
type route struct {
	object.Object
	kind      object.Kind
	parents   *[]gatewayv1.ParentReference
	hostnames []gatewayv1.Hostname
	rules     []rule
}

type rule struct {
	name     **gatewayv1.SectionName
	backends []*gatewayv1.BackendObjectReference
	http     *gatewayv1.HTTPRouteRule // It is nil in other kinds.
}

func (r rule) section() string { return string(ptr.Deref(*r.name, "")) }

func newRule[Ref any](name **gatewayv1.SectionName, refs []Ref, backend func(*Ref) *gatewayv1.BackendRef) rule {
	r := rule{name: name}
	for i := range refs {
		r.backends = append(r.backends, &backend(&refs[i]).BackendObjectReference)
	}
	return r
}

// asRoute returns nil if the object is no route.
func asRoute(o runtime.Object) (r *route) {
	plain := func(ref *gatewayv1.BackendRef) *gatewayv1.BackendRef { return ref }
	switch o := o.(type) {
	case *gatewayv1.HTTPRoute:
		r = &route{Object: o, kind: object.HTTPRoute, parents: &o.Spec.ParentRefs, hostnames: o.Spec.Hostnames}
		for i, in := range o.Spec.Rules {
			r.rules = append(r.rules, newRule(&o.Spec.Rules[i].Name, in.BackendRefs, func(ref *gatewayv1.HTTPBackendRef) *gatewayv1.BackendRef { return &ref.BackendRef }))
			r.rules[i].http = &o.Spec.Rules[i]
		}
	case *gatewayv1.GRPCRoute:
		r = &route{Object: o, kind: object.GRPCRoute, parents: &o.Spec.ParentRefs, hostnames: o.Spec.Hostnames}
		for i, in := range o.Spec.Rules {
			r.rules = append(r.rules, newRule(&o.Spec.Rules[i].Name, in.BackendRefs, func(ref *gatewayv1.GRPCBackendRef) *gatewayv1.BackendRef { return &ref.BackendRef }))
		}
	case *gatewayv1.TLSRoute:
		r = &route{Object: o, kind: kindTLSRoute, parents: &o.Spec.ParentRefs, hostnames: o.Spec.Hostnames}
		for i, in := range o.Spec.Rules {
			r.rules = append(r.rules, newRule(&o.Spec.Rules[i].Name, in.BackendRefs, plain))
		}
	case *gatewayv1.TCPRoute:
		r = &route{Object: o, kind: kindTCPRoute, parents: &o.Spec.ParentRefs}
		for i, in := range o.Spec.Rules {
			r.rules = append(r.rules, newRule(&o.Spec.Rules[i].Name, in.BackendRefs, plain))
		}
	case *gatewayv1.UDPRoute:
		r = &route{Object: o, kind: kindUDPRoute, parents: &o.Spec.ParentRefs}
		for i, in := range o.Spec.Rules {
			r.rules = append(r.rules, newRule(&o.Spec.Rules[i].Name, in.BackendRefs, plain))
		}
	}
	return r
}

func (r *route) key() object.Key { return keyOf(r.kind, r) }

func (r *route) isHTTP() bool { return r.kind == object.HTTPRoute || r.kind == object.GRPCRoute }

// targets returns the route and its named rules.
func (r *route) targets() []target {
	out := []target{{Key: r.key()}}
	for _, rule := range r.rules {
		out = slice.AppendNew(out, target{r.key(), rule.section()})
	}
	return out
}

// fits reports whether a route can attach to a listener. It leaves the namespaces in allowedRoutes to Aether.
func (r *route) fits(l *listener) bool {
	overlaps := func(h gatewayv1.Hostname) bool {
		_, ok := hostname.Intersect(string(h), string(*l.Hostname))
		return ok
	}
	if l.Hostname != nil && len(r.hostnames) > 0 && !slices.ContainsFunc(r.hostnames, overlaps) {
		return false
	}
	isOwnKind := func(k gatewayv1.RouteGroupKind) bool { return object.Kind(k.Kind) == r.kind }
	if a := l.AllowedRoutes; a != nil && len(a.Kinds) > 0 && !slices.ContainsFunc(a.Kinds, isOwnKind) {
		return false
	}
	return r.isHTTP() && l.isHTTP() || string(r.kind) == string(l.Protocol)+"Route" || r.needsTLSRoute(l)
}

func (r *route) needsTLSRoute(l *listener) bool {
	return r.kind == kindTCPRoute && l.Protocol == gatewayv1.TLSProtocolType && l.terminatesTLS()
}

// ref returns the counterpart of a reference to the original parent.
func (p *parent) ref(old gatewayv1.ParentReference) gatewayv1.ParentReference {
	ref := gatewayv1.ParentReference{Namespace: old.Namespace, Name: gatewayv1.ObjectName(p.key.Name), SectionName: old.SectionName, Port: old.Port}
	if !p.isGateway() {
		ref.Kind = new(gatewayv1.Kind(p.key.Kind))
	}
	return ref
}

// parentKey returns the object that a parent reference names.
func (r *route) parentKey(ref gatewayv1.ParentReference) object.Key {
	return key.Resolve(r.GetNamespace(), ref.Namespace, ref.Name).Object(object.Kind(ptr.Deref(ref.Kind, "Gateway")))
}

// listenersOf returns the converted listeners that one parent reference selects.
func (c *converter) listenersOf(r *route, ref gatewayv1.ParentReference) (out []*listener) {
	p := c.parents[r.parentKey(ref)]
	if p == nil {
		return nil
	}
	for _, l := range p.listeners {
		if ptr.Deref(ref.SectionName, l.Name) == l.Name && ptr.Deref(ref.Port, l.Port) == l.Port && r.fits(l) {
			out = append(out, l)
		}
	}
	return out
}

// attachesTo reports whether one of the Gateways serves a route.
func (c *converter) attachesTo(r *route, gateways []*gateway) bool {
	isServed := func(l *listener) bool { return slices.Contains(gateways, l.parent.gateway) }
	return slices.ContainsFunc(*r.parents, func(ref gatewayv1.ParentReference) bool {
		return slices.ContainsFunc(c.listenersOf(r, ref), isServed)
	})
}

// matchesHeaders reports whether a rule of a route may depend on a header. An HTTPRouteFilter that is missing or
// unsupported counts, because it can match cookies.
func (c *converter) matchesHeaders(r *route) bool {
	isUnknown := func(f gatewayv1.HTTPRouteFilter) bool {
		if f.ExtensionRef == nil {
			return false
		}
		s := c.filters[key.Name{Namespace: r.GetNamespace(), Name: string(f.ExtensionRef.Name)}]
		return s == nil || !s.valid
	}
	switch o := r.Object.(type) {
	case *gatewayv1.HTTPRoute:
		hasHeaders := func(m gatewayv1.HTTPRouteMatch) bool { return len(m.Headers) > 0 }
		return slices.ContainsFunc(o.Spec.Rules, func(in gatewayv1.HTTPRouteRule) bool {
			return slices.ContainsFunc(in.Matches, hasHeaders) || slices.ContainsFunc(in.Filters, isUnknown)
		})
	case *gatewayv1.GRPCRoute:
		hasHeaders := func(m gatewayv1.GRPCRouteMatch) bool { return len(m.Headers) > 0 }
		isExtension := func(f gatewayv1.GRPCRouteFilter) bool { return f.ExtensionRef != nil }
		return slices.ContainsFunc(o.Spec.Rules, func(in gatewayv1.GRPCRouteRule) bool {
			return slices.ContainsFunc(in.Matches, hasHeaders) || slices.ContainsFunc(in.Filters, isExtension)
		})
	}
	return false
}

// parentRefs returns references to some of a route's listeners. They keep the original form where possible.
func (c *converter) parentRefs(r *route, listeners []*listener) (out []gatewayv1.ParentReference) {
	for _, ref := range *r.parents {
		all := c.listenersOf(r, ref)
		wanted := slices.DeleteFunc(slices.Clone(all), func(l *listener) bool { return !slices.Contains(listeners, l) })
		if len(all) > 0 && len(wanted) == len(all) && !r.needsTLSRoute(all[0]) {
			out = append(out, all[0].parent.ref(ref))
			continue
		}
		for _, l := range wanted {
			ref.SectionName = &l.Name
			out = append(out, l.parent.ref(ref))
		}
	}
	return out
}
