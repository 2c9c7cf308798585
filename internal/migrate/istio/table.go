package istio

import (
	"cmp"
	"reflect"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/migrate"
	"aether.io/aether/internal/migrate/httpmatch"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/routing/hostname"
	"aether.io/aether/internal/routing/key"
)

// entry is a match with its action. A table is a list of entries in which the first match wins.
type entry struct {
	owner     *migrate.Subject
	namespace string
	match     httpmatch.Match
	action
}

func (e entry) takesAll() bool { return reflect.DeepEqual(e.match, anyRequest()) }

func (c *converter) convertRoutes() {
	all := c.readVirtualServices()
	var drafts routeDrafts
	for _, g := range c.gateways {
		c.protect(g)
		for _, l := range g.listeners {
			if !l.isHTTP() {
				c.convertStreams(g, l, all)
				continue
			}
			tables := c.tablesOf(g, l, all)
			for _, host := range key.Sorted(tables, strings.Compare) {
				name := host
				if host == l.host {
					name = "" // The route inherits it, and can be shared with other listeners.
				}
				drafts.add(c.order(tables[host]), l.parent, name)
			}
		}
	}
	claimed := map[key.Name]bool{}
	for _, v := range all {
		if v.lists(v.Gateways, meshGateway) {
			c.convertForMesh(v, claimed, &drafts)
		}
		if !v.used {
			v.Unsupported("", "no listener or Service gets its rules; check its hosts, gateways and exportTo")
		}
	}
	drafts.emit()
}

// ownEntry returns an entry for all requests that needs no backend and no check.
func (g *gateway) ownEntry(a action) entry {
	if g.perRule {
		a.auth = g.authSpecs(decision{})
	}
	return entry{owner: g.subject, namespace: g.Namespace, match: anyRequest(), action: a}
}

// tablesOf returns the table of each host of a listener.
func (c *converter) tablesOf(g *gateway, l *listener, all []*virtualService) map[string][]entry {
	if l.redirect {
		rule := gatewayv1.HTTPRouteRule{Filters: []gatewayv1.HTTPRouteFilter{redirect{Scheme: "https"}.filter()}}
		return map[string][]entry{l.host: {g.ownEntry(action{name: "https-redirect", rule: rule})}}
	}
	merged := c.mergeHosts(g, l, all)
	hosts := key.Sorted(merged, strings.Compare)
	var siblings []string
	for _, other := range slice.Where(g.listeners, func(other *listener) bool { return other.Port == l.Port }) {
		siblings = append(siblings, other.host)
	}
	tables := map[string][]entry{}
	for _, host := range distinct(hosts, g.policyHosts(), []string{l.host}) {
		source := hostname.BestMatch(hosts, host)
		if source == "" {
			continue
		}
		table := merged[source]
		if other := hostname.BestMatch(siblings, host); other != l.host {
			if l.TLS != nil && host == source {
				table[0].owner.Differs("spec.hosts", "on port %d, only the routes of the server for %s serve %s", l.Port, other, host)
			}
			continue
		}
		if g.perRule {
			table = nil
			for _, e := range merged[source] {
				table = append(table, c.guard(g, l, host, e)...)
			}
		}
		// In Istio, a request that matches no rule of its host does not try the rules of a wildcard.
		fallsThrough := host != l.host && slices.ContainsFunc(hosts, func(other string) bool { return other != host && hostname.Covers(other, host) })
		if fallsThrough && !slices.ContainsFunc(table, entry.takesAll) {
			table = append(slices.Clip(table), g.ownEntry(action{name: "not-found", traffic: respond(statusNotFound)}))
		}
		tables[host] = table
	}
	return tables
}

// mergeHosts joins the VirtualServices of each host from the oldest. Istio moves the rules for all requests to the end.
func (c *converter) mergeHosts(g *gateway, l *listener, all []*virtualService) map[string][]entry {
	merged := map[string][]entry{}
	for _, v := range all {
		at := v.siteOn(g, l)
		for _, host := range at.hosts {
			table := slices.Concat(merged[host], c.entries(v, at))
			slices.SortStableFunc(table, func(a, b entry) int { return cmp.Compare(truthOf(a.takesAll()), truthOf(b.takesAll())) })
			if len(table) > 0 {
				merged[host] = table
			}
		}
	}
	for _, host := range key.Sorted(merged, strings.Compare) {
		c.noteUnknownOrder(merged[host])
	}
	return merged
}

func (c *converter) noteUnknownOrder(table []entry) {
	for i, e := range table {
		for _, earlier := range table[:i] {
			if e.owner != earlier.owner && e.owner.Meta.CreationTimestamp.IsZero() && e.takesAll() == earlier.takesAll() && c.matcher.Overlap(e.match, earlier.match) {
				e.owner.Differs("", "shares requests with %s, which is assumed to be older and wins", earlier.owner.Key)
			}
		}
	}
}

func intersectHosts(hosts []string, pattern string) (list []string) {
	for _, host := range hosts {
		if both, overlap := hostname.Intersect(host, pattern); overlap {
			list = append(list, both)
		}
	}
	return distinct(list)
}

// order gives the entries of a table the precedence of their positions. It keeps the entries that only another
// VirtualService shadows, because the routes of that one may be applied later.
func (c *converter) order(table []entry) (kept []entry) {
	sizes := map[*migrate.Subject]int{}
	for _, e := range table {
		if !slices.ContainsFunc(kept, func(earlier entry) bool { return earlier.owner == e.owner && c.matcher.Covers(earlier.match, e.match) }) {
			kept = append(kept, e)
			sizes[e.owner]++
		}
	}
	var matches []*httpmatch.Match
	for i := range kept {
		matches = append(matches, &kept[i].match)
	}
	ordered := c.matcher.Order(matches, func(i, j int) bool { return kept[i].owner == kept[j].owner && sizes[kept[i].owner] <= maxRouteRules })
	if ordered {
		return kept
	}
	for _, e := range kept {
		e.owner.Unsupported("spec.http", "an expression for the order of the rules would be too long, so the host answers 500")
	}
	return []entry{{owner: kept[0].owner, namespace: kept[0].namespace, match: anyRequest(), action: action{name: "unordered"}}}
}

// convertForMesh attaches a VirtualService to its Services. In the mesh, Istio uses only the oldest for each host.
func (c *converter) convertForMesh(v *virtualService, claimed map[key.Name]bool, drafts *routeDrafts) {
	if len(v.TCP)+len(v.TLS) > 0 {
		v.Unsupported("", "the mesh has no routes for TCP or TLS, so connections go to the address that the caller dials")
	}
	for _, host := range v.Hosts {
		name, isService := serviceOf(host, "")
		service := c.service(name)
		switch {
		case !isService:
			c.guardHost(v.Subject, host)
			v.Unsupported("spec.hosts", "routes in the mesh apply only to Services, so calls to %s go to the address that the caller dials", host)
			continue
		case service == nil:
			v.Unsupported("spec.hosts", "the input lacks Service %s", name)
			continue
		case claimed[name]:
			v.Differs("spec.hosts", "an older VirtualService routes the calls to %s", name)
			continue
		case name.Namespace != v.Key.Namespace:
			v.Differs("spec.hosts", "the route for %s applies only to the callers in its own namespace", name)
		case !v.ExportTo.includes(v.Key.Namespace, ""):
			v.Differs("spec.exportTo", "the route applies to the callers in all namespaces")
		}
		claimed[name] = name.Namespace == v.Key.Namespace
		c.Note(migrate.Warning, "routes in the mesh match paths without normalizing them, and retry no error responses by default")
		for _, p := range slice.Where(service.Spec.Ports, func(p corev1.ServicePort) bool { return mesh.IsTCP(&p) && protocolOf(&p) != declaredTCP }) {
			if protocolOf(&p) == undeclared {
				v.Differs("spec.hosts", "port %d of %s declares no protocol, and is parsed as HTTP", p.Port, name)
			}
			parent := gatewayv1.ParentReference{
				Group: new(gatewayv1.Group("")), Kind: new(gatewayv1.Kind(object.Service)),
				Namespace: new(gatewayv1.Namespace(name.Namespace)), Name: gatewayv1.ObjectName(name.Name), Port: &p.Port,
			}
			drafts.add(c.order(c.entries(v, site{names: []key.Name{meshGateway}, port: p.Port})), parent, "")
		}
	}
}
