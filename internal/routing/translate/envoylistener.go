package translate

import (
	"maps"
	"slices"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/routing/hostname"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
)

// tableChain is the part of an Envoy listener that belongs to one route table. It does not change with the port's
// other tables, so their changes do not encode its connection managers again.
type tableChain struct {
	Chain   envoy.Chain
	Streams []envoy.StreamChain // the hosts of Ingresses that pass TLS through
	Proxy   envoy.ProxyProtocol
	Origin  []object.Key
}

// computeTableChain returns the filter chain of an HTTP or HTTPS table, and publishes its layout.
func (tr *translator) computeTableChain(c *incremental.Node, t key.Table) tableChain {
	l, gw := tr.partOf(c, t), tr.settings.Get(c, t.Gateway)
	ch, exists := l.chainOf(t)
	if !exists {
		return tableChain{}
	}
	out := tableChain{Chain: tr.chain(ch, gw), Proxy: gw.Clients.ProxyProtocol, Origin: []object.Key{t.Gateway.Object(object.Gateway)}}
	if ch.Set != (key.Name{}) {
		out.Chain.OneOfMany = true
		out.Origin = append(out.Origin, ch.Set.Object(object.ListenerSet))
	}
	out.Streams = tr.addHostChains(c, t, &out.Chain)
	oneHost := len(ch.SNI) > 0 && !hostname.IsWildcard(ch.SNI[0])
	out.Chain.PerHost = gw.RouteScopes == configv1.RouteScopesPerHost
	out.Chain.FollowsLayout = gw.RouteScopes == configv1.RouteScopesAuto && !oneHost
	if !out.Chain.FollowsLayout {
		return out
	}
	layout, err := envoy.Layout{Table: t.Name, PerHost: tr.tables.PerHost(c, t), Origin: out.Origin}.Resource()
	if err != nil { // not expected: the table's name is valid
		out.Chain.FollowsLayout = false
	}
	for _, in := range l.scopes() {
		tr.put(c, in, layout)
	}
	return out
}

// managersKey identifies the connection managers of a table in one scope.
type managersKey struct {
	key.Scoped[key.Table]
	altSvc bool
}

// computeManagers publishes the connection managers that a table's filter chains receive by ECDS.
func (tr *translator) computeManagers(c *incremental.Node, k managersKey) envoy.Managers {
	t := tr.tableChain.Get(c, k.Of)
	t.Chain.AltSvc = k.altSvc
	managers, err := t.Chain.EncodeManagers(t.Proxy, t.Origin...)
	if err != nil { // not expected: the chain is valid
		return nil
	}
	tr.put(c, k.Scope, slices.Collect(maps.Values(managers))...)
	return managers
}

// computeEnvoyListener publishes the Envoy listener of a port, if it has a filter chain.
func (tr *translator) computeEnvoyListener(c *incremental.Node, k key.Port) []resource.Name {
	l, gw := tr.listener.Get(c, k), tr.gateway.Get(c, k.Gateway)
	if len(l.Chains) == 0 {
		return nil
	}
	if k.UDP {
		return tr.publishUDP(c, l.Chains[0].Table, l, gw)
	}
	chains := make([]envoy.Chain, 0, len(l.Chains))
	streams := unservedStreams(l)
	for _, ch := range l.Chains {
		if ch.Layer4 {
			streams = append(streams, tr.streams(c, ch, gw)...)
			continue
		}
		t := tr.tableChain.Get(c, ch.Table)
		streams = append(streams, t.Streams...)
		chains = append(chains, t.Chain)
	}
	var put []resource.Name
	for _, at := range slices.Backward(l.Sockets) { // the result holds the names in the active scope
		m := tr.model(k, l, at.Port, chains, gw)
		m.Streams = streams
		quic, quicErr := withHTTP3(&m, l, at.Scope, gw)
		for i := range m.Chains {
			ch := &m.Chains[i]
			table := key.Scoped[key.Table]{Scope: at.Scope, Of: key.Table{Port: k, Name: ch.Name}}
			ch.Managers = tr.managers.Get(c, managersKey{table, ch.AltSvc})
		}
		r, err := m.Resource()
		if err != nil || quicErr != nil { // not expected: the chains are valid and conflicts are already rejected
			return nil
		}
		put = tr.put(c, at.Scope, append([]*resource.Resource{r, quic}, tr.clientCAs(c, k, l.Chains)...)...)
	}
	return put
}
