// Package table merges route matches into virtual hosts, and splits each route table into route scopes
// (Envoy ScopedRouteConfigurations).
package table

import (
	"cmp"
	"slices"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/routing/hostname"
	"aether.io/aether/internal/routing/httprule"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
)

// maxSingleHosts is the most hosts that routeScopes: Auto keeps in one route scope. Above it, the cost
// of rebuilding one large scope outweighs the per-request cost of the fallback lookup for per-host
// scopes. There is no hysteresis, so that the output depends only on the current objects.
const maxSingleHosts = 200

// Contribution holds the matches that one object adds to a virtual host.
type Contribution struct {
	Matches []httprule.PackedMatch
	// Final keeps the host's unmatched requests from falling through to broader hosts.
	Final  bool
	Origin object.Key
}

// Usage describes where a table is in use, and the settings that its Gateway requests.
type Usage struct {
	InUse       bool
	Scopes      []scope.Scope
	RouteScopes configv1.RouteScopes
	RetryBuffer uint64 // bytes per request
}

// Tables computes all route tables. The caller fills its groups.
type Tables struct {
	// Routes holds the contributions to each virtual host.
	Routes incremental.Group[key.Host, object.Key, Contribution]
	// Sections holds the listeners of each table. A table exists while it has a listener.
	Sections incremental.Group[key.Table, string, struct{}]
	// MisdirectedHosts holds one member per table: the sorted hostnames of the other tables on its port.
	// Requests for them get 421 unless the table has that virtual host too.
	MisdirectedHosts incremental.Group[key.Table, struct{}, []string]

	usage func(*incremental.Node, key.Table) Usage
	put   func(*incremental.Node, scope.Scope, *resource.Resource)

	hosts         incremental.Group[key.Table, string, struct{}]
	wildcards     incremental.Group[key.Table, string, struct{}]
	classDefaults incremental.Group[key.Table, string, struct{}] // the hosts with ClassDefault

	host         *incremental.Collection[key.Host, host]
	layout       *incremental.Collection[key.Table, layout]
	defaultScope *incremental.Collection[key.Table, []resource.Name]
	scope        *incremental.Collection[key.Host, []resource.Name]
}

// New adds the table collections to a graph. Call it after creating the collections that fill the
// groups or that usage reads. put publishes a resource.
func New(s *incremental.Graph, usage func(*incremental.Node, key.Table) Usage, put func(*incremental.Node, scope.Scope, *resource.Resource)) *Tables {
	t := &Tables{usage: usage, put: put}
	t.host = incremental.NewCollection(s, t.computeHost)
	t.layout = incremental.NewCollection(s, t.computeLayout)
	t.defaultScope = incremental.NewCollection(s, t.computeDefaultScope)
	t.scope = incremental.NewCollection(s, t.computeScope)
	t.Sections.PinKeys(t.defaultScope)
	t.Routes.PinKeys(t.host)
	t.Routes.PinKeys(t.scope)
	return t
}

// PerHost reports whether the table has a scope for each host.
func (t *Tables) PerHost(c *incremental.Node, k key.Table) bool { return t.layout.Get(c, k).PerHost }

// DefaultScope returns the name of the route scope for hosts without their own, or nil if the table is unused.
func (t *Tables) DefaultScope(c *incremental.Node, k key.Table) []resource.Name {
	return t.defaultScope.Get(c, k)
}

// Scope returns the name of a host's route scope, or nil if its table is unused.
func (t *Tables) Scope(c *incremental.Node, k key.Host) []resource.Name { return t.scope.Get(c, k) }

// host is a virtual host and the objects that contribute to it.
type host struct {
	Name      string                  // empty if the host does not exist
	Routes    []*httprule.PackedMatch // in order of precedence; they point into the contributions
	Origin    []object.Key
	Final     bool  // no request falls through to a broader host
	Footprint int64 // estimated bytes of the routes in Envoy
	// ClassDefault means that the routes lead to the default backend of an IngressClass, which is only for unknown hosts.
	ClassDefault bool
}

// model returns the virtual host without a fallback.
func (h host) model(in key.Table) envoy.VirtualHost {
	v := envoy.VirtualHost{Host: h.Name, Port: in.Port.Port, Secure: in.Secure(), Routes: make([]envoy.Route, len(h.Routes))}
	for i, r := range h.Routes {
		v.Routes[i] = r.Route()
	}
	return v
}

// hostMatch is a match within a virtual host.
type hostMatch struct {
	*httprule.PackedMatch
	own string // the route's most specific hostname that covers the virtual host, if any
}

// compare orders by hostname precedence first, then by match precedence.
func (p hostMatch) compare(o hostMatch) int {
	return cmp.Or(hostname.ComparePrecedence(p.own, o.own), p.Compare(o.PackedMatch))
}

// hasRoutes reports whether a route or an Ingress has matches in a virtual host.
func (t *Tables) hasRoutes(c *incremental.Node, k key.Host) bool {
	for _, from := range t.Routes.Each(c, k) {
		if len(from.Matches) > 0 && from.Origin.Kind != object.IngressParameters {
			return true
		}
	}
	return false
}

func (t *Tables) computeHost(c *incremental.Node, k key.Host) host {
	out := host{Name: k.Host}
	var matches []hostMatch
	routed := k.Host == hostname.Any && t.hasRoutes(c, k)
	for _, from := range t.Routes.Each(c, k) {
		ofClass := from.Origin.Kind == object.IngressParameters
		if ofClass && routed {
			continue
		}
		out.ClassDefault = out.ClassDefault || ofClass
		out.Origin = append(out.Origin, from.Origin)
		out.Final = out.Final || from.Final
		for i := range from.Matches {
			m := &from.Matches[i]
			matches = append(matches, hostMatch{PackedMatch: m, own: hostname.BestMatch(m.Hostnames, k.Host)})
			for _, p := range m.Route().Policies {
				if !p.Inline {
					out.Origin = append(out.Origin, p.Policy)
				}
			}
		}
	}
	if len(out.Origin) == 0 {
		return host{}
	}
	slices.SortFunc(out.Origin, object.Key.Compare)
	out.Origin = slices.Compact(out.Origin)
	if mixesKinds(out.Origin) {
		mergeKinds(matches)
	} else {
		slices.SortFunc(matches, hostMatch.compare)
	}
	for _, m := range matches {
		out.Final = out.Final || m.Route().MatchesEverything()
		out.Routes = append(out.Routes, m.PackedMatch)
		out.Footprint += m.Footprint
	}
	if out.ClassDefault {
		t.classDefaults.Put(c, k.Table, k.Host, struct{}{})
	}
	// A named host without routes must exist to return 404. An empty catch-all host can be omitted.
	if k.Host != hostname.Any || len(matches) > 0 {
		t.hosts.Put(c, k.Table, k.Host, struct{}{})
		if hostname.IsWildcard(k.Host) {
			t.wildcards.Put(c, k.Table, k.Host, struct{}{})
		}
	}
	return out
}
