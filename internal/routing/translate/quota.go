package translate

import (
	"cmp"

	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/gateway"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/quota"
	"aether.io/aether/internal/routing/route"
)

// countQuota limits the listeners or the certificates that each namespace has on the shared proxies.
// A listener counts in the namespace of the Gateway or ListenerSet that declares it.
type countQuota struct {
	limit       int
	unit, value string // the counted items and the Helm value, as messages name them
	field       string // relative to the listener
	count       func(gateway.Gateway, gateway.Section) int
	tracker     *incremental.Quota[string, listenerKey, none]
}

// listenerKey identifies a listener by its object and its position there.
type listenerKey struct {
	of    key.Parent
	index int
}

func (a listenerKey) compare(b listenerKey) int {
	return cmp.Or(a.of.Name.Compare(b.of.Name), cmp.Compare(a.of.Kind, b.of.Kind), cmp.Compare(a.index, b.index))
}

// countQuotas returns the quotas that c enables.
func countQuotas(c Config) (enabled []countQuota) {
	for _, q := range []countQuota{
		{
			limit: c.SharedListeners, unit: "listeners", value: "sharedProxy.listenersPerNamespace",
			count: gateway.Gateway.ChainWeight,
		},
		{ // Envoy loads a certificate once for each listener that references it
			limit: c.SharedCertificates, unit: "certificate references", value: "sharedProxy.certificatesPerNamespace", field: "tls.certificateRefs",
			count: func(g gateway.Gateway, s gateway.Section) int { return len(g.Certificates[s.ID()]) },
		},
	} {
		if q.limit > 0 {
			q.tracker = incremental.NewQuota[string](int64(q.limit), func(none) int64 { return 0 }, listenerKey.compare)
			enabled = append(enabled, q)
		}
	}
	return enabled
}

// eachCounted calls visit for the listeners of gw that count toward the quota, with their index in Sections.
func (q countQuota) eachCounted(gw resolvedGateway, visit func(i int, k listenerKey, count int)) {
	if !gw.servable() || !gw.OnSharedProxies() {
		return
	}
	var k listenerKey
	for i, s := range gw.Sections {
		if k.index++; k.of != s.Parent() {
			k = listenerKey{of: s.Parent()}
		}
		if n := q.count(gw.Gateway, s); n > 0 && s.Accepted() {
			visit(i, k, n*gw.ChainCopies(s))
		}
	}
}

// requestQuota requests quota for a Gateway's listeners, including those of its ListenerSets.
func (tr *translator) requestQuota(c *incremental.Node, gw resolvedGateway) {
	for _, q := range tr.quotas {
		q.eachCounted(gw, func(i int, k listenerKey, count int) {
			q.tracker.Put(c, k.of.Namespace, k, quota.Request[none]{Age: gw.Sections[i].Created, Own: int64(count)})
		})
	}
}

// applyQuota rejects the listeners whose requests were denied. The message omits the namespace's total,
// which would change the status of every rejected listener on each update.
func (tr *translator) applyQuota(c *incremental.Node, gw resolvedGateway) resolvedGateway {
	denied := map[int]condition.Problem{}
	for _, q := range tr.quotas {
		q.eachCounted(gw, func(i int, k listenerKey, _ int) {
			if granted, _ := q.tracker.Get(c, k.of.Namespace, k); granted || !denied[i].IsZero() {
				return
			}
			why := condition.Problemf(route.ReasonQuotaExceeded,
				"namespace %s exceeds its quota of %d %s on the shared proxies, and older objects take precedence; remove unused %s, use a dedicated Gateway, or raise the Helm value %s",
				k.of.Namespace, q.limit, q.unit, q.unit, q.value)
			why.Field = q.field
			denied[i] = why
		})
	}
	if len(denied) > 0 {
		gw.Gateway = gw.WithoutListeners(denied)
	}
	return gw
}
