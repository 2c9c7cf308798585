package meshroute

import (
	"cmp"
	"maps"
	"net/netip"
	"slices"
	"strings"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/routing/httprule"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
)

// Contribution holds what one route adds to a Service port.
type Contribution struct {
	Matches  []httprule.Match
	Backends []key.Service
}

// Tables computes the resources of all routed Service ports. The caller fills Routes.
type Tables struct {
	// Routes holds the admitted routes of each Service port.
	Routes incremental.Group[key.Service, object.Key, Contribution]

	services *Services
	put      func(*incremental.Node, scope.Scope, *resource.Resource)
	table    *incremental.Collection[key.Service, []resource.Name]
	// scopes has one member per address, unless a new Service with a reused cluster IP is seen before the
	// deletion of the old one. Separate watches per namespace allow that order.
	scopes incremental.Group[netip.AddrPort, key.Service, *resource.Resource]
}

// NewTables adds the table collections to a graph. Call it after creating the collections that fill
// Routes. put publishes a resource.
func NewTables(s *incremental.Graph, services *Services, put func(*incremental.Node, scope.Scope, *resource.Resource)) *Tables {
	t := &Tables{services: services, put: put}
	t.table = incremental.NewCollection(s, t.computeTable)
	t.Routes.PinKeys(t.table)
	t.scopes.PinKeys(incremental.NewCollection(s, t.publishScope))
	return t
}

// Resources returns the names of the resources that an agent needs to serve the routes of a port.
func (t *Tables) Resources(c *incremental.Node, k key.Service) []resource.Name {
	return t.table.Get(c, k)
}

// Lookup returns the routes of a port that apply to the callers in a namespace.
func (t *Tables) Lookup(c *incremental.Node, k key.Service, namespace string) map[object.Key]Contribution {
	for _, callers := range []string{namespace, ""} {
		routes := maps.Clone(t.Routes.All(c, k))
		if maps.DeleteFunc(routes, func(route object.Key, _ Contribution) bool { return Callers(route, k.Service) != callers }); len(routes) > 0 {
			return routes
		}
	}
	return nil
}

// computeTable publishes the RoutedPort record of a port, and builds a route scope for each cluster IP. The
// routes are already validated. If encoding still fails, only this port's resources are omitted.
func (t *Tables) computeTable(c *incremental.Node, k key.Service) []resource.Name {
	routes := t.Routes.All(c, k)
	if len(routes) == 0 {
		return nil
	}
	model := envoy.ServiceScope{
		Cluster: mesh.HTTPCluster(k.Service.Namespace, k.Service.Name, k.Port),
		Callers: byCaller(k, routes),
		Origin:  append(key.Sorted(routes, object.Key.Compare), k.Service.Object(object.Service)),
	}
	record, err := resource.New(k.Cluster(), routedPort(k, routes), model.Origin...)
	if err != nil {
		return nil
	}
	names := []resource.Name{record.Name}
	for _, ip := range t.services.service.Get(c, k.Service).ClusterIPs {
		model.Address = netip.AddrPortFrom(ip, uint16(k.Port))
		r, err := model.Resource()
		if err != nil {
			return nil
		}
		t.scopes.Put(c, model.Address, k, r)
		names = append(names, r.Name)
	}
	t.put(c, scope.Mesh(), record)
	return names
}

func (t *Tables) publishScope(c *incremental.Node, at netip.AddrPort) struct{} {
	if all := t.scopes.All(c, at); len(all) > 0 {
		t.put(c, scope.Mesh(), all[key.Sorted(all, key.Service.Compare)[0]])
	}
	return struct{}{}
}

// Callers returns the namespace to whose pods a route on a Service applies, or "" for all callers.
func Callers(route object.Key, parent key.Name) string {
	if route.Namespace == parent.Namespace {
		return ""
	}
	return route.Namespace
}

// byCaller merges the consumer routes of each namespace, and then the producer routes.
func byCaller(k key.Service, routes map[object.Key]Contribution) []envoy.CallerRoutes {
	matches := map[string][]httprule.Match{} // a route without valid matches still adds its key
	for route, from := range routes {
		callers := Callers(route, k.Service)
		matches[callers] = append(matches[callers], from.Matches...)
	}
	var out []envoy.CallerRoutes
	for _, namespace := range slices.Backward(key.Sorted(matches, strings.Compare)) { // "" comes last
		group := envoy.CallerRoutes{Namespace: namespace}
		slices.SortFunc(matches[namespace], httprule.Match.Compare)
		for _, m := range matches[namespace] {
			group.Routes = append(group.Routes, m.Route)
		}
		out = append(out, group)
	}
	return out
}

func routedPort(k key.Service, routes map[object.Key]Contribution) *meshv1.RoutedPort {
	backends, producer := map[key.Service]struct{}{}, false
	for route, from := range routes {
		producer = producer || Callers(route, k.Service) == ""
		for _, b := range from.Backends {
			backends[b] = struct{}{}
		}
	}
	if !producer { // the other callers reach the Service itself
		backends[k] = struct{}{}
	}
	out := &meshv1.RoutedPort{Port: portRef(k)}
	for _, b := range key.Sorted(backends, func(a, b key.Service) int { return cmp.Or(a.Service.Compare(b.Service), cmp.Compare(a.Port, b.Port)) }) {
		out.Backends = append(out.Backends, portRef(b))
	}
	return out
}

func portRef(k key.Service) *meshv1.PortRef {
	return &meshv1.PortRef{Namespace: k.Service.Namespace, Name: k.Service.Name, Port: k.Port}
}
