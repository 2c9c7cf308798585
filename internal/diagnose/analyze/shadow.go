package analyze

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	routev3 "github.com/envoyproxy/go-control-plane/envoy/config/route/v3"
	"google.golang.org/protobuf/proto"

	"aether.io/aether/internal/diagnose/analyze/code"
	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/model/abridge"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/routename"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/routing"
	"aether.io/aether/internal/routing/hostname"
	"aether.io/aether/internal/routing/httprule"
	"aether.io/aether/internal/routing/ingress/expansion"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/route"
)

// shadow is a match that receives no requests because an identical match precedes it.
type shadow struct{ match, by string } // Envoy route names: namespace/name/rule/index

// maxHosts limits the number of hosts named in one finding.
const maxHosts = 8

// shadows reports matches that follow an identical match in a generated virtual host. It skips two
// cases that are usually intended: the earlier route has a more specific hostname, or the match still
// receives the host's requests on another listener.
func (a *analysis) shadows() {
	matches := a.matches()
	found := map[shadow]map[string]bool{} // the hosts on which each shadow occurs
	free := map[string]map[string]bool{}  // the hosts on which each match receives requests
	for at, r := range a.tables {
		var s routev3.ScopedRouteConfiguration
		if err := proto.Unmarshal(r.Payload, &s); err != nil {
			continue // not expected: the graph encoded this payload
		}
		for _, v := range s.GetRouteConfiguration().GetVirtualHosts() {
			host, inMesh := v.GetDomains()[0], at.in == scope.Mesh()
			if inMesh {
				host = "Service port " + v.GetName()
			}
			shadows, first := shadowed(v, matches, inMesh)
			for _, one := range shadows {
				note(found, one, host)
			}
			for _, name := range first {
				note(free, name, host)
			}
		}
	}
	maps.DeleteFunc(found, func(one shadow, at map[string]bool) bool {
		maps.DeleteFunc(at, func(host string, _ bool) bool { return free[one.match][host] })
		return len(at) == 0
	})
	for _, one := range slices.SortedFunc(maps.Keys(found), func(x, y shadow) int {
		return cmp.Or(strings.Compare(x.match, y.match), strings.Compare(x.by, y.by))
	}) {
		a.reportShadow(matches[one.match], matches[one.by], found[one])
	}
}

func note[K comparable](in map[K]map[string]bool, k K, host string) {
	if in[k] == nil {
		in[k] = map[string]bool{}
	}
	in[k][host] = true
}

func (a *analysis) reportShadow(m, by match, at map[string]bool) {
	hosts := abridge.List(slices.Sorted(maps.Keys(at)), maxHosts)
	why := "it comes first in the same route"
	switch {
	case by.GRPC && m.owner.Kind == object.HTTPRoute:
		why = "a GRPCRoute takes precedence over an HTTPRoute"
	case by.Rank != m.Rank:
		why = "the dialect of the Ingress orders its path so"
	case by.owner == m.owner:
	case by.Created != m.Created:
		why = "its route is older"
	case a.c.Live:
		why = "its route is the same age and sorts first by namespace and name"
	default:
		why = "its route sorts first by name (on a cluster, the older route wins)"
	}
	a.report(m.owner, code.Shadowed, matchPath(m), "receives no requests for %s: the identical match %s of %s wins because %s",
		strings.Join(hosts, ", "), matchPath(by), by.owner, why)
}

// matchPath returns the field path of a match. CRD defaulting gives every HTTPRoute rule a match.
func matchPath(m match) string {
	return cmp.Or(m.field, fmt.Sprintf("spec.rules[%d].matches[%d]", m.Rule, m.Index))
}

// shadowed returns the shadowed matches of a virtual host, and the names of the reachable ones. In the
// mesh, hostnames are ignored, and matches for different callers do not compete.
func shadowed(v *routev3.VirtualHost, matches map[string]match, inMesh bool) (out []shadow, free []string) {
	first, seen := map[string]string{}, map[string]bool{}
	hasHTTPRoute := slices.ContainsFunc(v.GetRoutes(), func(r *routev3.Route) bool {
		return matches[matchName(r)].owner.Kind == object.HTTPRoute
	})
	for _, r := range v.GetRoutes() {
		name := matchName(r)
		m, is := matches[name]
		host := v.GetDomains()[0]
		merged := !inMesh && len(m.Hostnames) > 0 && hostname.BestMatch(m.Hostnames, host) == "" // from a narrower host
		if !is || seen[name] || merged {
			continue
		}
		seen[name] = true
		conditions := conditionKey(m)
		if hasHTTPRoute && m.SpansServices() {
			conditions += " gRPC content"
		}
		for _, caller := range r.GetMatch().GetFilterState() {
			conditions += " " + caller.GetStringMatch().GetExact()
		}
		by, taken := first[conditions]
		if !taken {
			first[conditions], free = name, append(free, name)
			continue
		}
		if inMesh || hostname.ComparePrecedence(hostname.BestMatch(matches[by].Hostnames, host), hostname.BestMatch(m.Hostnames, host)) == 0 {
			out = append(out, shadow{name, by})
		}
	}
	return out, free
}

// matchName returns the key in [analysis.matches] of the match that produced an Envoy route, or "".
func matchName(r *routev3.Route) string {
	name, ok := routename.Parse(r.GetName())
	switch {
	case !ok:
		return ""
	case name.Object.Kind == object.Ingress: // the matches of a path count as one
		return name.QualifiedRule()
	}
	name.Variants = ""
	return name.String()
}

// conditionKey returns a key that is equal for matches with the same conditions.
func conditionKey(m match) string {
	path := m.Path
	if path.Kind == envoy.PathPrefix { // a trailing slash is insignificant
		path.Value = strings.TrimRight(path.Value, "/")
	}
	headers, query := slices.Clone(m.Headers), slices.Clone(m.Query)
	slices.SortFunc(headers, func(x, y envoy.HeaderMatch) int { return strings.Compare(x.Name, y.Name) })
	slices.SortFunc(query, func(x, y envoy.QueryMatch) int { return strings.Compare(x.Name, y.Name) })
	return fmt.Sprintf("%d %q %q %#v %#v", path.Kind, path.Value, m.Method, headers, query)
}

// match is a compiled match and the route that owns it.
type match struct {
	httprule.Match
	owner object.Key
	field string // only for an Ingress
}

// matches returns the matches of all routes by Envoy route name.
func (a *analysis) matches() map[string]match {
	out := map[string]match{}
	for k, r := range a.routes {
		for _, m := range r.Rules.Matches {
			out[m.Name] = match{Match: m, owner: k}
		}
	}
	a.graph.Inspect(func(v routing.View) {
		for _, k := range a.keysOf(object.Ingress) {
			expanded, _ := v.Ingress(key.NameOf(k))
			for _, site := range expanded.Sites {
				a.addIngressMatches(out, k, site)
			}
		}
	})
	return out
}

// addIngressMatches adds the paths of an Ingress that take all of their requests, by the prefix of their Envoy route names.
func (a *analysis) addIngressMatches(to map[string]match, k object.Key, site route.ExpandedSite) {
	for _, r := range site.Rules {
		if !strings.Contains(r.Name, ".") || len(r.Patterns) > 0 || len(r.Headers) > len(expansion.OneLabel(site.Name)) {
			continue
		}
		m := match{owner: k, field: expansion.FieldOf(r.Name)}
		m.Path, m.Headers, m.Rank, m.Created = r.Path, r.Headers, r.Rank, a.objects[k].GetCreationTimestamp().Unix()
		if site.Name != hostname.Any {
			m.Hostnames = []string{site.Name}
		}
		name := routename.Name{Object: k, Rule: r.Name}
		to[name.QualifiedRule()] = m // the last rule of a path is its own; an earlier one may only redirect to it
	}
}
