package protection

import (
	"slices"

	"k8s.io/utils/ptr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/routing"
	"aether.io/aether/internal/routing/foreign"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/policy"
)

type target = policy.Target

// site is a rule of a route on a listener of Aether.
type site struct {
	listener
	rule
	route    object.Key
	original object.Key // A copy of a route names its original. Otherwise this is the route itself.
	hosts    []string
	siblings []string // These are the hostnames of the port's listeners.
}

type rule struct {
	section string
	// harmless means that the rule only redirects to HTTPS.
	harmless bool
}

// routeCheck is a check of another product at a gateway.
type routeCheck struct {
	Check
	// missing returns why Aether lacks the check at a site, or "".
	missing func(site) string
}

// targets returns the targets whose policies can apply to a rule on the listener, from the most specific.
func (l listener) targets(route object.Key, rule string) []target {
	return slices.Compact([]target{
		{Object: route, Section: rule},
		{Object: route},
		{Object: l.parent, Section: string(l.Name)},
		{Object: l.parent},
		{Object: l.gateway},
		{Object: object.Key{Kind: object.GatewayClass, Name: l.class}},
	})
}

func (f *finder) checkRoutes() {
	if len(f.attached)+len(f.istioPolicies)+len(f.istioGateways) == 0 {
		return
	}
	f.authPolicies = f.indexPolicies(object.AuthPolicy)
	f.inspections = f.indexPolicies(object.InspectionPolicy)
	for k := range f.Objects {
		if f.Served[k] {
			f.served = append(f.served, f.listenersOf(k)...)
		} else {
			f.unserved = append(f.unserved, f.listenersOf(k)...)
		}
	}
	for k := range f.Served {
		for _, s := range f.sitesOf(k) {
			f.checkSite(s, s.route)
		}
	}
	if !f.Complete {
		f.checkUnknownRoutes()
	}
}

func (f *finder) checkSite(s site, reported object.Key) {
	known := f.predecessors(s)
	for _, c := range f.formerChecks(s, known) {
		f.record(c.Check, reported, Lost, c.missing(s))
	}
	if !f.Served[s.route] || slices.ContainsFunc(known, func(l listener) bool { return l.gateway != s.gateway }) || f.Classes[s.class] != "" {
		return
	}
	for _, c := range f.formerChecks(s, f.possiblePredecessors(s)) {
		why := c.missing(s)
		isLost := slices.Contains(f.outcomes[Outcome{c.Check, Lost, why}], reported)
		if why != "" && !isLost && !f.isReviewed(c.Check, s) {
			f.record(c.Check, reported, Unknown, why)
		}
	}
}

// formerChecks returns the checks that the requests of a site pass on the listeners of other products.
func (f *finder) formerChecks(s site, listeners []listener) (list []routeCheck) {
	for _, old := range listeners {
		list = slices.Concat(list, old.checks, f.attachedChecks(s, old), f.istioRouteChecks(s, old))
	}
	return list
}

// checkUnknownRoutes checks the routes that partial input lacks: those of a Gateway that has none, and those that a
// policy names. A Gateway or route that is not in the input is assumed to be Aether's.
func (f *finder) checkUnknownRoutes() {
	used := map[object.Key]bool{}
	for k := range f.Objects {
		for _, l := range f.attachments(k) {
			used[l.parent] = true
		}
	}
	idle := slices.Clone(f.served)
	for _, p := range f.attached {
		for _, t := range p.Targets {
			switch {
			case t.Selector != nil || f.Objects[t.Key] != nil:
			case isHTTP(t.Key.Kind):
				f.checkSite(site{route: t.Key, original: t.Key, rule: rule{section: t.Section}}, t.Key)
			case t.Key.Kind == object.Gateway:
				idle = append(idle, listener{Listener: gatewayv1.Listener{Name: gatewayv1.SectionName(t.Section)}, parent: t.Key, gateway: t.Key})
			}
		}
	}
	for _, l := range idle {
		if !used[l.parent] && (l.Protocol == "" || carries(l.Protocol, object.HTTPRoute)) {
			f.checkSite(f.newSite(object.Key{Kind: object.HTTPRoute}, l), l.parent)
		}
	}
}

func (f *finder) newSite(route object.Key, l listener) site {
	s := site{listener: l, route: route, original: route, hosts: l.commonHosts(f.specOf(route).Hostnames)}
	for _, origin := range f.originsOf(route) {
		if d, _ := routing.Describe(origin.Key.Kind); d.IsRoute() {
			s.original = origin.Key
		}
	}
	for _, other := range f.served {
		if other.gateway == l.gateway && other.Port == l.Port {
			s.siblings = append(s.siblings, other.host())
		}
	}
	return s
}

func (f *finder) sitesOf(k object.Key) (list []site) {
	if origins := f.originsOf(k); len(origins) == 1 && origins[0].Key.Kind == clientTrafficPolicy && !foreign.IsEdited(f.Objects[k]) {
		return nil // The route replaces a listener's health check, which precedes all access checks.
	}
	for _, l := range slice.Where(f.attachments(k), func(l listener) bool { return f.Served[l.parent] }) {
		s := f.newSite(k, l)
		for _, r := range rulesOf(f.Objects[k]) {
			s.rule = r
			if !r.harmless || l.Protocol != gatewayv1.HTTPProtocolType {
				list = append(list, s)
			}
		}
	}
	return list
}

func rulesOf(o object.Object) (list []rule) {
	switch o := o.(type) {
	case *gatewayv1.HTTPRoute:
		for _, r := range o.Spec.Rules {
			list = append(list, rule{string(ptr.Deref(r.Name, "")), slices.ContainsFunc(r.Filters, redirectsToHTTPS)})
		}
	case *gatewayv1.GRPCRoute:
		for _, r := range o.Spec.Rules {
			list = append(list, rule{section: string(ptr.Deref(r.Name, ""))})
		}
	default:
		list = []rule{{}}
	}
	return slices.Compact(list)
}

func redirectsToHTTPS(f gatewayv1.HTTPRouteFilter) bool {
	return f.RequestRedirect != nil && ptr.Deref(f.RequestRedirect.Scheme, "") == "https" && f.RequestRedirect.Path == nil
}

// needsCertificate returns a check that the Gateway must verify client certificates.
func (f *finder) needsCertificate(c Check, optional bool) routeCheck {
	return routeCheck{c, func(s site) string {
		port := key.Port{Gateway: key.NameOf(s.gateway), Port: uint32(s.Port)}
		lacksCheck := func(host string) bool {
			clients := f.View.Clients(port, host)
			unverified := clients.Trust == "" || clients.Optional
			mayOmit := clients.AllowMissing && !optional
			withoutTLS := !s.mayTerminateTLS() && clients.Host == ""
			return unverified || mayOmit || withoutTLS
		}
		if slices.ContainsFunc(s.hosts, lacksCheck) && !slices.ContainsFunc(f.enforced(s), deniesAllClients) {
			return s.gateway.String() + " does not require a verified client certificate"
		}
		return ""
	}}
}
