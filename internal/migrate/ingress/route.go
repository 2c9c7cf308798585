package ingress

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	trafficv1 "aether.io/aether/api/config/v1/traffic"
	"aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/migrate"
	"aether.io/aether/internal/migrate/httpmatch"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/routing/hostname"
	"aether.io/aether/internal/routing/ingress/expansion"
	"aether.io/aether/internal/routing/key"
)

// The limits of an HTTPRoute.
const (
	maxRules        = 16
	maxRouteMatches = 128
	maxHostnames    = 16
	maxParents      = 32
	maxWeight       = 1_000_000
)

// printedRule is a rule of an HTTPRoute, with its policies.
type printedRule struct {
	gatewayv1.HTTPRouteRule
	auth     *configv1.AuthPolicySpec
	traffic  *trafficv1.TrafficPolicySpec
	firewall *configv1.Firewall
}

// printedRoute is an HTTPRoute, with the policies of its rules.
type printedRoute struct {
	object *gatewayv1.HTTPRoute
	rules  []printedRule
}

// sameAction reports whether two rules differ only in their names and matches.
func sameAction(a, b printedRule) bool {
	a.Name, a.Matches, b.Name, b.Matches = nil, nil, nil, nil
	return reflect.DeepEqual(a, b)
}

// rules converts the rules of a site. Neighbors with the same action become one rule.
func (m *migration) rules(s *site) (list []printedRule) {
	for _, r := range s.rules {
		next := m.rule(r.clone())
		// The default path of a session cookie depends on all matches of its rule.
		if last := len(list) - 1; last >= 0 && sameAction(list[last], next) && deref(next.traffic).SessionCookie == nil && len(list[last].Matches)+len(next.Matches) <= maxMatches {
			list[last].Matches = append(list[last].Matches, next.Matches...)
			continue
		}
		base := r.Name
		if strings.Contains(base, ".") {
			base = "path-" + strings.ReplaceAll(base, ".", "-")
		}
		name := base
		for n := 2; slices.ContainsFunc(list, func(o printedRule) bool { return string(*o.Name) == name }); n++ {
			name = fmt.Sprintf("%s.%d", base, n)
		}
		next.Name = new(gatewayv1.SectionName(name))
		list = append(list, next)
	}
	return list
}

func (m *migration) rule(r *rule) printedRule {
	if err := m.check(r); err != nil {
		r.site.ingress.Note(migrate.Error, r.field(), "%v, so the rule answers 503", err)
		r.close()
	}
	if r.site.closed || r.site.ingress.closed || r.Direct == nil && r.Redirect == nil && !r.forwards() && len(deref(r.Traffic).Redirects) == 0 {
		r.close()
	}
	out := printedRule{auth: m.authPolicy(r), traffic: r.trafficPolicy(), firewall: r.Firewall}
	out.Filters, out.BackendRefs = r.filters(), m.backendRefs(r)
	out.Filters = append(out.Filters, m.mirrorFilters(r)...)
	for _, own := range r.matches {
		out.Matches = append(out.Matches, routeMatch(own))
	}
	return out
}

// check converts the captures of a rule, and returns the reason why the rule cannot be printed.
func (m *migration) check(r *rule) error {
	refs := []gatewayv1.BackendObjectReference{deref(deref(r.Auth).External).BackendRef}
	for _, page := range deref(r.Traffic).ErrorPages {
		refs = append(refs, deref(page.BackendRef))
	}
	backends := slices.Clone(r.Backends)
	for _, ref := range refs {
		if ref.Port != nil {
			backends = append(backends, expansion.Backend{Service: key.Resolve(r.Owner.Namespace, ref.Namespace, ref.Name), Port: *ref.Port})
		}
	}
	for _, b := range backends {
		if err := m.checkPort(b); err != nil {
			return err
		}
		if b.Field == "" && m.translation.Stubs[b.Service.Object(object.Service)] {
			r.site.ingress.Note(migrate.Warning, "", "Service %s is not in the input; check that %d is the right port", b.Service, b.Port)
		}
	}
	if deref(r.Auth).Basic != nil && r.Owner.Namespace != r.origin.Namespace {
		return fmt.Errorf("an AuthPolicy cannot use the passwords of Ingress %s in another namespace", r.Owner)
	}
	if err := (route.Route{Name: r.Name, Filters: r.Filters}).Validate(); err != nil {
		return err
	}
	if r.Direct != nil {
		if err := r.Direct.Validate(); err != nil {
			return err
		}
	}
	err := r.convertSecretTLS()
	if err != nil {
		return err
	}
	return r.convertCaptures()
}

// servicePort returns the Service of a backend and its port. Either is zero if it does not exist.
func (m *migration) servicePort(b expansion.Backend) (corev1.Service, corev1.ServicePort) {
	s, _ := m.objects[b.Service.Object(object.Service)].(*corev1.Service)
	for _, p := range deref(s).Spec.Ports {
		if p.Port == b.Port {
			return *s, p
		}
	}
	return deref(s), corev1.ServicePort{}
}

// checkPort returns an error unless the input shows the number of a backend's port.
func (m *migration) checkPort(b expansion.Backend) error {
	if b.Port == 0 || b.PortName != "" && m.translation.Stubs[b.Service.Object(object.Service)] {
		return fmt.Errorf("a route needs the number of the port, but the input has no Service %s with %s", b.Service, strings.TrimSuffix("the port "+b.PortName, " "))
	}
	return nil
}

func (m *migration) backendRefs(r *rule) (list []gatewayv1.HTTPBackendRef) {
	var heaviest uint64
	for _, b := range r.Backends {
		heaviest = max(heaviest, uint64(b.Weight))
	}
	for _, b := range r.Backends {
		ref := gatewayv1.BackendRef{BackendObjectReference: r.site.ingress.serviceRef(object.HTTPRoute, b)}
		if len(r.Backends) > 1 {
			ref.Weight = new(int32(uint64(b.Weight) * maxWeight / max(heaviest, maxWeight)))
		}
		list = append(list, gatewayv1.HTTPBackendRef{BackendRef: ref})
		service, port := m.servicePort(b)
		r.site.ingress.needs.externalNames = r.site.ingress.needs.externalNames || service.Spec.Type == corev1.ServiceTypeExternalName
		r.noteConnection(b, service, port)
		m.checkHTTP2(r, b, &service)
	}
	return list
}

const h2c = "kubernetes.io/h2c"

func routeMatch(m httpmatch.Ranked) gatewayv1.HTTPRouteMatch {
	kind := map[route.PathKind]gatewayv1.PathMatchType{
		route.PathPrefix: gatewayv1.PathMatchPathPrefix, route.PathExact: gatewayv1.PathMatchExact, route.PathRegex: gatewayv1.PathMatchRegularExpression,
	}[m.Path.Kind]
	out := gatewayv1.HTTPRouteMatch{Path: &gatewayv1.HTTPPathMatch{Type: &kind, Value: &m.Path.Value}, Method: optional(gatewayv1.HTTPMethod(m.Method))}
	for _, h := range m.Headers {
		next := gatewayv1.HTTPHeaderMatch{Name: gatewayv1.HTTPHeaderName(h.Name), Value: h.Value}
		if h.Regex {
			next.Type = new(gatewayv1.HeaderMatchRegularExpression)
		}
		out.Headers = append(out.Headers, next)
	}
	return out
}

// routeGroup holds rules that several hosts and listeners share.
type routeGroup struct {
	hosts   []gatewayv1.Hostname // empty for the rules without a host
	parents []gatewayv1.ParentReference
	plain   bool // no listener has TLS
	rules   []printedRule
}

func (g *routeGroup) sameRules(o *routeGroup) bool {
	return slices.EqualFunc(g.rules, o.rules, func(a, b printedRule) bool { return sameAction(a, b) && reflect.DeepEqual(a.Matches, b.Matches) })
}

// groups merges the sites with the same rules: first the listeners of each host, and then the hosts.
func (m *migration) groups(in *source) (merged []*routeGroup) {
	var ofHosts []*routeGroup
	for _, s := range in.sites {
		next := &routeGroup{parents: s.parents, plain: !s.Listener.Secure}
		if len(s.rules) == 0 || len(s.parents) == 0 {
			continue
		}
		if next.rules = m.rules(s); s.Name != hostname.Any {
			next.hosts = []gatewayv1.Hostname{gatewayv1.Hostname(s.Name)}
		}
		if i := slices.IndexFunc(ofHosts, func(g *routeGroup) bool { return slices.Equal(g.hosts, next.hosts) && g.sameRules(next) }); i >= 0 {
			ofHosts[i].parents, ofHosts[i].plain = slice.AppendNew(ofHosts[i].parents, next.parents...), ofHosts[i].plain && next.plain
		} else {
			ofHosts = append(ofHosts, next)
		}
	}
	for _, next := range ofHosts {
		if i := slices.IndexFunc(merged, func(g *routeGroup) bool {
			return len(g.hosts) > 0 && len(next.hosts) > 0 && len(g.hosts) < maxHostnames && reflect.DeepEqual(g.parents, next.parents) && g.sameRules(next)
		}); i >= 0 {
			merged[i].hosts = append(merged[i].hosts, next.hosts...)
		} else {
			for parents := range slices.Chunk(next.parents, maxParents) {
				merged = append(merged, &routeGroup{next.hosts, parents, next.plain, next.rules})
			}
		}
	}
	return merged
}

// split divides rules among as few routes as the limits allow.
func split(rules []printedRule) (parts [][]printedRule) {
	matches := 0
	for _, r := range rules {
		if matches += len(r.Matches); len(parts) == 0 || len(parts[len(parts)-1]) == maxRules || matches > maxRouteMatches {
			parts, matches = append(parts, nil), len(r.Matches)
		}
		parts[len(parts)-1] = append(parts[len(parts)-1], r)
	}
	return parts
}

// routes returns the HTTPRoutes of an Ingress. The parts of a long one sort in their order, which decides among equal
// matches.
func (m *migration) routes(in *source) (list []printedRoute) {
	groups := m.groups(in)
	for _, g := range groups {
		parts := split(g.rules)
		for i, rules := range parts {
			name := in.name
			if *rules[0].Name == expansion.AliasRule {
				name.Name += "-" + expansion.AliasRule
			} else if g.plain && slices.ContainsFunc(groups, func(o *routeGroup) bool { return !o.plain }) {
				name.Name += "-http"
			}
			if len(parts) > 1 {
				name.Name += fmt.Sprintf("-part%0*d", len(fmt.Sprint(len(parts))), i+1)
			}
			o := &gatewayv1.HTTPRoute{Spec: gatewayv1.HTTPRouteSpec{CommonRouteSpec: gatewayv1.CommonRouteSpec{ParentRefs: g.parents}, Hostnames: g.hosts}}
			for _, r := range rules {
				o.Spec.Rules = append(o.Spec.Rules, r.HTTPRouteRule)
			}
			m.name(in, object.HTTPRoute, name, o)
			m.copyMetadata(in, o)
			list = append(list, printedRoute{o, rules})
		}
	}
	return list
}
