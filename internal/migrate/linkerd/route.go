package linkerd

import (
	"cmp"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"

	"k8s.io/utils/ptr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/migrate"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/key"
)

type routeSpec struct {
	ParentRefs []gatewayv1.ParentReference `json:"parentRefs"`
	Hostnames  []gatewayv1.Hostname        `json:"hostnames"`
	Rules      []routeRule                 `json:"rules"`
}

type routeRule struct {
	Matches     []gatewayv1.HTTPRouteMatch  `json:"matches"`
	Filters     []gatewayv1.HTTPRouteFilter `json:"filters"`
	BackendRefs json.RawMessage             `json:"backendRefs" ignored:"has no effect on a Server"`
	Timeouts    json.RawMessage             `json:"timeouts" ignored:"has no effect on a Server"`
}

// route is an HTTPRoute of either API group that has a Server as its parent.
type route struct {
	*migrate.Subject
	matches []match
}

func isServer(ref gatewayv1.ParentReference) bool {
	return reference{Group: string(ptr.Deref(ref.Group, group)), Kind: object.Kind(ptr.Deref(ref.Kind, ""))}.is(group, kindServer)
}

func (c *converter) readRoutes() {
	for _, s := range c.Subjects(object.HTTPRoute) {
		var spec routeSpec
		valid := s.Decode(&spec)
		if slices.ContainsFunc(spec.ParentRefs, func(ref gatewayv1.ParentReference) bool { return !isServer(ref) }) {
			s.Unsupported("spec.parentRefs", "is converted only for Servers; for a Service, change the apiVersion to %s", gatewayv1.GroupVersion)
		}
		c.addRoute(s, group, spec, valid)
	}
	for _, o := range migrate.All[*gatewayv1.HTTPRoute](c.Conversion) {
		spec := routeSpec{ParentRefs: o.Spec.ParentRefs, Hostnames: o.Spec.Hostnames}
		for _, r := range o.Spec.Rules {
			spec.Rules = append(spec.Rules, routeRule{Matches: r.Matches, Filters: r.Filters})
		}
		s := c.native(object.HTTPRoute, o)
		noteAnnotations(s, o.Annotations, nil)
		c.addRoute(s, gatewayv1.GroupName, spec, true)
	}
	for _, o := range migrate.All[*gatewayv1.GRPCRoute](c.Conversion) {
		s := c.native(object.GRPCRoute, o)
		noteAnnotations(s, o.Annotations, nil)
		c.addRoute(s, gatewayv1.GroupName, routeSpec{ParentRefs: o.Spec.ParentRefs}, false)
	}
}

func (c *converter) native(kind object.Kind, o object.Object) *migrate.Subject {
	return c.Native(object.Key{Kind: kind, Namespace: o.GetNamespace(), Name: o.GetName()})
}

func (c *converter) addRoute(s *migrate.Subject, apiGroup string, spec routeSpec, valid bool) {
	if !slices.ContainsFunc(spec.ParentRefs, isServer) {
		return
	}
	r := &route{Subject: s}
	c.routes[referenceTo(apiGroup, s)] = r
	r.readMatches(spec)
	for i, ref := range spec.ParentRefs {
		if isServer(ref) && (ref.Port != nil || ref.SectionName != nil || key.Resolve(s.Key.Namespace, ref.Namespace, ref.Name).Namespace != s.Key.Namespace) {
			valid = false
			s.Unsupported(fmt.Sprintf("spec.parentRefs[%d]", i), "Linkerd ignores a route that names a Server with a port, a section or another namespace; fix or delete the route")
		}
	}
	for _, to := range c.servers {
		names := func(ref gatewayv1.ParentReference) bool {
			return isServer(ref) && key.Resolve(s.Key.Namespace, ref.Namespace, ref.Name) == key.NameOf(to.Key)
		}
		if to.Key.Namespace != s.Key.Namespace || !slices.ContainsFunc(spec.ParentRefs, names) {
			continue
		}
		to.routes = append(to.routes, r)
		to.Differs("", "a request that matches no route gets 403 instead of 404, and so does a path with dot segments or needless percent-encoding")
		if !valid || slices.Contains([]string{"opaque", "TLS", "gRPC"}, to.ProxyProtocol) { // Linkerd ignores the HTTPRoutes of such a Server.
			to.Close("", "%s cannot be converted for this Server; write its rules in the AccessPolicy", s.Key)
		}
	}
}

func (r *route) readMatches(spec routeSpec) {
	if spec.Rules == nil {
		spec.Rules = []routeRule{{}}
	}
	for i, rule := range spec.Rules {
		if len(rule.Matches) == 0 {
			rule.Matches = []gatewayv1.HTTPRouteMatch{{}}
		}
		for _, in := range rule.Matches {
			m := newMatch(in, spec.Hostnames)
			if len(rule.Filters) > 0 {
				m.unsupported = cmp.Or(m.unsupported, "filters")
			}
			if m.unsupported != "" {
				r.Unsupported(fmt.Sprintf("spec.rules[%d]", i), "its requests are denied, because an AccessPolicy has no %s", m.unsupported)
			}
			r.matches = append(r.matches, m)
		}
	}
}

// requests returns the requests that a grant allows, unless it allows all. In Linkerd, a request needs a route once
// the Server has one, and only its best route decides.
func (s *server) requests(g grant) (list []configv1.HTTPAccess, all bool) {
	var own, rivals []match
	for _, r := range s.routes {
		for _, m := range r.matches {
			if (g.route == nil || g.route == r) && m.unsupported == "" {
				own = append(own, m)
			} else {
				rivals = append(rivals, m)
			}
		}
	}
	for _, m := range own {
		entries, exact := m.without(rivals)
		if !exact {
			g.Differs("", "allows fewer requests for %s, because another route may take precedence", m.pattern())
		}
		list = append(list, entries...)
	}
	unconditional := func(e configv1.HTTPAccess) bool { return reflect.ValueOf(e).IsZero() }
	switch {
	case len(s.routes) > 0 && !slices.ContainsFunc(list, unconditional):
		return list, false
	case g.route == nil:
	case !slices.ContainsFunc(s.grants, func(o grant) bool { return len(o.plaintext) > 0 }):
		return []configv1.HTTPAccess{{Paths: []configv1.AccessPath{"/*"}}}, false // A route authorizes only HTTP.
	default:
		g.Differs("spec.targetRef", widens+"port %d also accepts other protocols than HTTP, because a rule for requests would refuse callers outside the mesh", s.port)
	}
	return nil, true
}
