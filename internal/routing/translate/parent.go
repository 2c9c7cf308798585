package translate

import (
	"slices"

	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/gateway"
	"aether.io/aether/internal/routing/hostname"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/route"
	"aether.io/aether/internal/routing/store"
)

// computeSet returns the Gateway that a ListenerSet references. Unless the ListenerSet is quarantined,
// it also indexes it under that Gateway.
func (tr *translator) computeSet(c *incremental.Node, n key.Name) key.Name {
	o, e, exists := store.Lookup[*gatewayv1.ListenerSet](tr.entries, c, n.Object(object.ListenerSet))
	if !exists {
		return key.Name{}
	}
	to, named := gateway.GatewayOf(o)
	if !named {
		return key.Name{}
	}
	if !e.Quarantined {
		tr.sets.Put(c, to, n, o)
	}
	return to
}

func (tr *translator) computeRouteParent(c *incremental.Node, k key.Parent) route.Parent {
	gw := k.Name
	if k.Kind == object.ListenerSet {
		if gw = tr.set.Get(c, k.Name); gw == (key.Name{}) {
			return route.Parent{}
		}
	}
	parent, clients := tr.parent.Get(c, gw), tr.settings.Get(c, gw).Clients
	declared, _ := tr.declaration(c, gw, k)
	return route.Parent{
		Managed: parent.Managed, Served: parent.Served, Scopes: parent.Scopes, Gateway: gw, Sections: forRoutes(declared.Sections),
		ProxyProtocol: clients.ProxyProtocol.Mode != envoy.ProxyOff,
		HTTP:          hcm.Config{Settings: clients.HTTP, TrustedHops: clients.TrustedHops, Collector: !tr.config.Collector.IsZero()},
	}
}

// forRoutes omits the overlaps of wildcard listeners. Only the status needs them, and they count the ListenerSets.
func forRoutes(sections []gateway.Section) []gateway.Section {
	if !slices.ContainsFunc(sections, func(s gateway.Section) bool { return hostname.IsWildcard(s.Host) && len(s.Overlap) > 0 }) {
		return sections
	}
	sections = slices.Clone(sections)
	for i := range sections {
		sections[i].Overlap = nil
	}
	return sections
}

// pattern is the hostname of a listener on a port.
type pattern struct {
	Port key.Port
	Host string
}

// listenerFor returns the ID of the most specific listener that matches host, or "".
//
// On a Gateway that allows ListenerSets, the caller depends on each pattern separately, so that a new ListenerSet
// recomputes only the routes that it affects. On any other Gateway, one dependency on the port takes less memory.
func (tr *translator) listenerFor(c *incremental.Node, port key.Port, host string) string {
	patterns := hostname.Patterns(host)
	for _, p := range patterns {
		if id, exists := tr.portPatterns.Get(c, port, p); exists {
			return id
		}
	}
	for _, p := range patterns {
		for id := range tr.patterns.All(c, pattern{port, p}) { // at most one, because duplicate listeners are rejected
			return id
		}
	}
	return ""
}
