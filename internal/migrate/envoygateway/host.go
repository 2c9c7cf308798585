package envoygateway

import (
	"slices"

	"k8s.io/utils/ptr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/routing/hostname"
	"aether.io/aether/internal/routing/key"
)

// virtualHost is a hostname on a listener. Envoy Gateway tries only the routes of a request's most specific one.
type virtualHost struct {
	listener *listener
	name     string
}

func (v *variant) virtualHosts() (out []virtualHost) {
	if !v.old.isHTTP() {
		return nil
	}
	names := v.old.hostnames
	if len(names) == 0 {
		names = []gatewayv1.Hostname{hostname.Any}
	}
	for _, l := range v.listeners {
		for _, own := range names {
			name, overlaps := hostname.Intersect(string(own), string(ptr.Deref(l.Hostname, hostname.Any)))
			if overlaps && l.mayAllow(v.Key.Namespace) {
				out = slice.AppendNew(out, virtualHost{l, name})
			}
		}
	}
	return out
}

// mayAllow reports whether routes of a namespace may attach. The input can lack the labels that a selector needs.
func (l *listener) mayAllow(namespace string) bool {
	allowed := ptr.Deref(ptr.Deref(l.AllowedRoutes, gatewayv1.AllowedRoutes{}).Namespaces, gatewayv1.RouteNamespaces{})
	return namespace == l.parent.old.Namespace || ptr.Deref(allowed.From, gatewayv1.NamespacesFromSame) != gatewayv1.NamespacesFromSame
}

// virtualHosts holds the routes of each virtual host.
type virtualHosts map[virtualHost][]*variant

func groupByHost(all []*variant) virtualHosts {
	hosts := virtualHosts{}
	for _, v := range all {
		for _, h := range v.virtualHosts() {
			hosts[h] = append(hosts[h], v)
		}
	}
	return hosts
}

// fallsThrough reports whether Aether would pass some requests for a host to the routes of a wildcard.
func (hosts virtualHosts) fallsThrough(h virtualHost) bool {
	hasRoutes := func(pattern string) bool { return len(hosts[virtualHost{h.listener, pattern}]) > 0 }
	isComplete := func(v *variant) bool { return slices.ContainsFunc(v.old.rules, rule.matchesAll) }
	return slices.ContainsFunc(hostname.Patterns(h.name)[1:], hasRoutes) && !slices.ContainsFunc(hosts[h], isComplete)
}

func everyRequest() gatewayv1.HTTPRouteMatch {
	return gatewayv1.HTTPRouteMatch{Path: &gatewayv1.HTTPPathMatch{Type: new(gatewayv1.PathMatchPathPrefix), Value: new("/")}}
}

func (r rule) matchesAll() bool {
	return r.http != nil && (len(r.http.Matches) == 0 || intersects(r.http.Matches, []gatewayv1.HTTPRouteMatch{everyRequest()}))
}

// isolateHosts keeps the unmatched requests of a host from the routes of wildcards. The first route of the host gets
// the result.
func (c *converter) isolateHosts(v *variant, hosts virtualHosts) {
	var names []string
	listeners := map[string][]*listener{}
	for _, h := range v.virtualHosts() {
		switch {
		case hosts[h][0] != v || !hosts.fallsThrough(h):
		case v.old.kind == object.GRPCRoute:
			v.Differs("spec.hostnames", "a request for %s that matches no rule can reach the routes of a wildcard; add a rule without matches", h.name)
		default:
			names = slice.AppendNew(names, h.name)
			listeners[h.name] = append(listeners[h.name], h.listener)
		}
	}
	for _, name := range names {
		r := &gatewayv1.HTTPRoute{Spec: gatewayv1.HTTPRouteSpec{
			CommonRouteSpec: gatewayv1.CommonRouteSpec{ParentRefs: c.parentRefs(v.old, listeners[name])},
			Hostnames:       []gatewayv1.Hostname{gatewayv1.Hostname(name)},
			Rules:           []gatewayv1.HTTPRouteRule{{Matches: []gatewayv1.HTTPRouteMatch{everyRequest()}}},
		}}
		addFixedResponse(v.Subject, key.Name{Namespace: v.Key.Namespace, Name: v.Key.Name + "-unmatched"}, r, 404)
		v.Differs("spec.hostnames", "route %s responds with 404, after the listener's checks, so that unmatched requests for %s reach no wildcard route; delete it before you add a rule for /", r.Name, name)
	}
}
