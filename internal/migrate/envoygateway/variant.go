package envoygateway

import (
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	trafficv1 "aether.io/aether/api/config/v1/traffic"
	"aether.io/aether/internal/migrate"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/routing/key"
)

// variant is a route on those of its listeners where it converts alike. A route has several if, for example, its
// policy merges with different policies on two Gateways.
type variant struct {
	*migrate.Subject
	old       *route
	result    object.Key
	listeners []*listener
	gateways  []*gateway
	inputs    []effective // They hold each policy that the result depends on.
	copied    bool
}

func (c *converter) convertRoutes() {
	var all []*variant
	for _, k := range key.Sorted(c.Objects, object.Key.Compare) {
		r := asRoute(c.Objects[k])
		if r == nil {
			continue
		}
		c.detachEarlier(r)
		variants := c.variants(r)
		for _, v := range variants {
			c.convertVariant(v, len(variants) > 1)
		}
		all = append(all, variants...)
	}
	hosts := groupByHost(all)
	for _, v := range all {
		c.checkOrder(v, hosts)
		c.isolateHosts(v, hosts)
		if v.copied {
			v.checkTies(all)
		}
	}
}

// detachEarlier removes the parents that an earlier conversion has added. The route may now need a copy, or a check
// that Aether lacks.
func (c *converter) detachEarlier(r *route) {
	for _, ref := range *r.parents {
		p := c.parents[r.parentKey(ref)]
		isNew := func(other gatewayv1.ParentReference) bool { return r.parentKey(other) == p.key }
		if p != nil && slices.ContainsFunc(*r.parents, isNew) {
			edited := asRoute(migrate.Edit(c.Conversion, r.kind, r.Object))
			*edited.parents = slices.DeleteFunc(*edited.parents, isNew)
		}
	}
}

func (c *converter) variants(r *route) (out []*variant) {
	for _, ref := range *r.parents {
		for _, l := range c.listenersOf(r, ref) {
			inputs := c.inputs(r, l)
			attachable := r.isHTTP() || c.checkLayer4(r, l)
			if !attachable {
				continue
			}
			i := slices.IndexFunc(out, func(v *variant) bool {
				return slices.Equal(v.inputs, inputs) && !r.needsTLSRoute(l) && !r.needsTLSRoute(v.listeners[0])
			})
			if i < 0 {
				i = len(out)
				out = append(out, &variant{Subject: c.Native(r.key()), old: r, inputs: inputs})
			}
			out[i].listeners = slice.AppendNew(out[i].listeners, l)
			out[i].gateways = slice.AppendNew(out[i].gateways, l.parent.gateway)
		}
	}
	return out
}

func (c *converter) inputs(r *route, l *listener) (out []effective) {
	for _, t := range r.targets() {
		if r.isHTTP() {
			out = append(out, c.security.ofRoute(t, l), c.traffic.ofRoute(t, l), c.corsPolicy(t, l))
		} else {
			out = append(out, c.traffic.inForce(t, l))
		}
	}
	return out
}

// checkLayer4 reports whether a layer 4 route can attach without losing a check, and reports the reason if not.
func (c *converter) checkLayer4(r *route, l *listener) bool {
	// A TCP listener's authorization also applies below a policy that has none.
	chain := []effective{c.security.ofListener(l), c.security.ofParent(l.parent), c.security.first(target{Key: l.parent.oldGateway})}
	for _, t := range r.targets() {
		chain = slices.Insert(chain, 0, c.security.ofRoute(t, l))
	}
	for _, e := range chain {
		rules := specOf[securitySpec](e).Authorization
		if l.isTCP() && (!e.understood() || rules.restricts()) {
			e.Unsupported("spec.authorization", "AuthPolicies do not cover layer 4, so %s is not attached to listener %s; use a separate Gateway with service.loadBalancerSourceRanges", r.key(), l.Name)
			return false
		}
		if rules != nil {
			break
		}
	}
	if r.needsTLSRoute(l) && l.Hostname == nil {
		c.Native(r.key()).Unsupported("spec.parentRefs", "a TLS listener takes only TLSRoutes, which need a hostname; give listener %s one", l.Name)
		return false
	}
	return !l.closed
}

// convertVariant adds the new parents to a route. If its rules must change, it attaches a copy instead.
func (c *converter) convertVariant(v *variant, hasSiblings bool) {
	r := asRoute(v.old.DeepCopyObject())
	if tcp, isTCP := r.Object.(*gatewayv1.TCPRoute); isTCP && r.needsTLSRoute(v.listeners[0]) {
		r = v.asTLSRoute(tcp)
	}
	restricted := false
	if http, isHTTP := r.Object.(*gatewayv1.HTTPRoute); isHTTP {
		restricted = c.restrictMethods(v, http)
		r = asRoute(http)
	}
	settings := make([]ruleSettings, len(r.rules))
	for i := range r.rules {
		if restricted && i == len(r.rules)-1 {
			settings[i].spec.DirectResponse = &trafficv1.DirectResponse{StatusCode: 403}
		} else {
			settings[i] = c.convertRule(v, r, i)
		}
		if settings[i].needsPolicy() {
			r.nameRule(i)
		}
	}
	refs := c.parentRefs(v.old, v.listeners)
	v.copied = hasSiblings || !equal(r.Object, v.old.Object)
	if v.copied {
		r = v.addCopy(r, refs)
	} else {
		r = asRoute(migrate.Edit(c.Conversion, r.kind, v.old.Object))
		*r.parents = append(*r.parents, refs...)
	}
	v.result = r.key()
	for i, s := range settings {
		c.addRuleSettings(v, r, r.rules[i].section(), s)
	}
	if r.isHTTP() {
		c.placeRoutePolicies(v, r)
	} else {
		c.placeLayer4Policy(v, r)
	}
}

func (v *variant) asTLSRoute(old *gatewayv1.TCPRoute) *route {
	host := *v.listeners[0].Hostname
	v.Differs("", "becomes a TLSRoute, so clients must send a server name that matches %s", host)
	out := &gatewayv1.TLSRoute{ObjectMeta: old.ObjectMeta, Spec: gatewayv1.TLSRouteSpec{Hostnames: []gatewayv1.Hostname{host}}}
	for _, in := range old.Spec.Rules {
		out.Spec.Rules = append(out.Spec.Rules, gatewayv1.TLSRouteRule(in))
	}
	return asRoute(out)
}

func (v *variant) addCopy(r *route, parents []gatewayv1.ParentReference) *route {
	accessor, _ := r.Object.(metav1.ObjectMetaAccessor)
	meta, _ := accessor.GetObjectMeta().(*metav1.ObjectMeta)
	*meta = copyMetadata(r)
	*r.parents = parents
	v.Add(r.kind, beside(v.Key), r.Object)
	v.Info("", "Aether serves the copy %s; repeat later changes there", r.GetName())
	return r
}

func (c *converter) placeRoutePolicies(v *variant, r *route) {
	l := v.listeners[0]
	for _, old := range v.old.targets() {
		at := site{target: target{r.key(), old.section}, gateways: v.gateways}
		at.belowRoutePolicy = old.section != "" && c.security.byTarget[target{Key: old.Key}] != nil
		security, traffic, extension := c.security.ofRoute(old, l), c.traffic.ofRoute(old, l), c.extensions.first(old)
		if security.exists() {
			c.placeSecurity(security, at)
		}
		if traffic.exists() {
			c.placeTraffic(traffic, at)
		}
		if extension.exists() {
			c.placeExtension(extension, at)
		}
	}
	if r.kind == object.GRPCRoute && ptr.Deref(specOf[clientSpec](c.clients.ofListener(l)).GRPC.EnableWeb, true) {
		c.addRuleSettings(v, r, "", ruleSettings{spec: trafficv1.TrafficPolicySpec{GRPCWeb: c.grpcWeb(v)}})
	}
}

// placeLayer4Policy targets the route itself, because layer 4 routes inherit no TrafficPolicy.
func (c *converter) placeLayer4Policy(v *variant, r *route) {
	switch e := v.inputs[len(v.inputs)-1]; {
	case !e.exists():
	case r.kind == kindUDPRoute:
		e.Differs("spec", "does not apply to %s, because a TrafficPolicy cannot target a UDPRoute", v.Key)
	default:
		c.placeTraffic(e, site{target: target{Key: r.key()}, gateways: v.gateways})
	}
}

// checkTies reports the routes that share a match with a copy. The oldest route wins, and a copy has a new age.
func (v *variant) checkTies(all []*variant) {
	for _, other := range all {
		sameListener := slices.ContainsFunc(v.listeners, func(l *listener) bool { return slices.Contains(other.listeners, l) })
		if other.old != v.old && sameListener && v.old.sharesHost(other.old) && intersects(v.old.matches(), other.old.matches()) {
			v.Unsupported("spec.rules", "%s has an identical match, and may take requests from the younger copy; remove one of the matches", other.Key)
		}
	}
}

func (r *route) sharesHost(other *route) bool {
	return len(r.hostnames)+len(other.hostnames) == 0 || intersects(r.hostnames, other.hostnames)
}

func (r *route) matches() (out []gatewayv1.HTTPRouteMatch) {
	for _, rule := range r.rules {
		if rule.http != nil {
			out = append(out, rule.http.Matches...)
		}
	}
	return out
}

func intersects[T any](a, b []T) bool {
	return slices.ContainsFunc(a, func(x T) bool { return slices.ContainsFunc(b, func(y T) bool { return equal(x, y) }) })
}
