package translate

import (
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/gateway"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/table"
)

// declarer is an object that declares listeners of a Gateway: the Gateway itself, or a ListenerSet.
type declarer struct {
	gateway key.Name
	object  key.Parent
}

// declaration holds the listeners of one declarer. Its readers are not recomputed when another ListenerSet changes.
type declaration struct {
	Sections []gateway.Section
	TLS      []sectionTLS // for each of Sections
}

// sectionTLS holds the TLS settings of a listener, which routes do not depend on.
type sectionTLS struct {
	Certificates []gatewayv1.SecretObjectReference
	Within       []string // see [gateway.Gateway.HostsWithin]
	Guarded      []hcm.VerifiedHost
}

// declare divides a Gateway's listeners among their declarers.
func (tr *translator) declare(c *incremental.Node, n key.Name, gw resolvedGateway) {
	bySet := make(map[key.Name]declaration, len(gw.Sets)+1)
	plain := gw.GuardedHosts(gateway.Section{Protocol: gatewayv1.HTTPProtocolType}) // the same for all HTTP listeners
	for _, s := range gw.Sections {
		tls := sectionTLS{Guarded: plain}
		if s.Protocol != gatewayv1.HTTPProtocolType {
			tls = sectionTLS{Certificates: gw.Certificates[s.ID()], Within: gw.HostsWithin(s), Guarded: gw.GuardedHosts(s)}
		}
		d := bySet[s.Set]
		d.Sections = append(d.Sections, s) // a copy, because an unchanged declaration outlives gw.Sections
		d.TLS = append(d.TLS, tls)
		bySet[s.Set] = d
	}
	tr.declarations.Put(c, declarer{n, key.Parent{Kind: object.Gateway, Name: n}}, none{}, bySet[key.Name{}])
	for set := range gw.Sets {
		tr.declarations.Put(c, declarer{n, key.Parent{Kind: object.ListenerSet, Name: set}}, none{}, bySet[set])
	}
}

// declaration returns the listeners that an object declares, or false if the Gateway does not allow the object.
func (tr *translator) declaration(c *incremental.Node, gw key.Name, by key.Parent) (declaration, bool) {
	return tr.declarations.Get(c, declarer{gw, by}, none{})
}

// registerSections registers the hostnames and route tables of a declarer's listeners.
func (tr *translator) registerSections(c *incremental.Node, k declarer) none {
	if !tr.parent.Get(c, k.gateway).Served {
		return none{}
	}
	allowsSets := tr.settings.Get(c, k.gateway).AllowsSets
	declared, _ := tr.declaration(c, k.gateway, k.object)
	for _, s := range declared.Sections {
		if !s.Accepted() {
			continue
		}
		id := s.ID()
		if allowsSets {
			tr.patterns.Put(c, pattern{s.Table.Port, s.Host}, id, none{})
		} else {
			tr.portPatterns.Put(c, s.Table.Port, s.Host, id)
		}
		if s.Layer4() {
			continue
		}
		tr.tables.Sections.Put(c, s.Table, id, none{})
		// Give the listener's hostname a virtual host even without routes, so that unmatched requests
		// never fall through to a less specific listener.
		empty := table.Contribution{Final: true, Origin: k.object.Object(k.object.Kind)}
		tr.tables.Routes.Put(c, key.Host{Table: s.Table, Host: s.Host}, object.Key{Name: id}, empty)
	}
	return none{}
}
