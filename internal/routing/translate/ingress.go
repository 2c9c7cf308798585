package translate

import (
	"slices"
	"strings"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/ingress"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/report"
	"aether.io/aether/internal/routing/route"
	"aether.io/aether/internal/routing/store"
)

// tuning returns the cluster settings of policies, which may be those of an Ingress.
func (tr *translator) tuning(c *incremental.Node, policies []object.Key) envoy.Tuning {
	return tr.config.RoutePolicyKinds.Tuning(func(k object.Key) (object.Object, bool) {
		if owner, inline := ingress.OwnerOf(k); inline {
			return tr.ingresses.Tuning(c, owner)
		}
		return store.Get[object.Object](tr.entries, c, k)
	}, policies)
}

// reportIngresses publishes the status of every Ingress of this controller.
func (tr *translator) reportIngresses() {
	addresses := incremental.NewCollection(&tr.graph, func(c *incremental.Node, n key.Name) []string { return tr.gateway.Get(c, n).Addresses })
	state := route.IngressState{
		Addresses: addresses.Get,
		TLS: func(c *incremental.Node, h key.Host, k object.Key) ([]report.Cause, []resource.Name) {
			decided := tr.hostTLS.Get(c, h)
			names := decided.Resources
			if decided.Chain.isOwn() {
				names = slices.Concat(names, tr.envoyListener.Get(c, h.Table.Port))
			}
			if decided.Chain.Proxy != (forward{}) {
				names = slices.Concat(names, tr.tcpProxy.Get(c, decided.Chain.Proxy))
			}
			return decided.Causes[k], names
		},
	}
	tr.entries.RootByKey(object.Ingress, incremental.NewCollection(&tr.graph, func(c *incremental.Node, k object.Key) none {
		if s, managed := tr.routes.IngressStatus(c, k, state); managed {
			tr.putStatus(c, s)
		}
		return none{}
	}))
}

// hostChain is the filter chain that Ingresses add to an HTTPS listener for one host. Each host has its own, so
// that no change drains the connections of another.
type hostChain struct {
	Group envoy.CertificateGroup // has no SNI unless the proxy terminates TLS
	Proxy forward                // zero unless TLS is passed through
}

func (h hostChain) isOwn() bool { return len(h.Group.SNI) > 0 || h.Proxy != forward{} }

// addHostChains adds the hosts of Ingresses to a listener's chain, and returns those that pass TLS through.
func (tr *translator) addHostChains(c *incremental.Node, t key.Table, m *envoy.Chain) (streams []envoy.StreamChain) {
	m.HTTP.IngressNginx = tr.ingresses.HasNginxClass(c, t.Gateway)
	if !t.Secure() {
		return nil
	}
	hosts := tr.hostChains.All(c, t)
	var groups []envoy.CertificateGroup
	for _, g := range m.Groups {
		if g.SNI = slices.DeleteFunc(slices.Clone(g.SNI), func(name string) bool { return hosts[name].isOwn() }); len(g.SNI) > 0 {
			groups = append(groups, g)
		}
	}
	for _, name := range key.Sorted(hosts, strings.Compare) {
		if h := hosts[name]; h.Proxy == (forward{}) {
			groups = append(groups, h.Group)
		} else {
			s := stream(t, name)
			s.Proxy = h.Proxy.name()
			streams = append(streams, s)
		}
	}
	m.Groups = groups
	return streams
}
