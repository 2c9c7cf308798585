package envoygateway

import (
	"slices"

	trafficv1 "aether.io/aether/api/config/v1/traffic"
	"aether.io/aether/internal/migrate"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/key"
)

// maxTargets is the limit of targetRefs in Aether's policies.
const maxTargets = 16

// site is a target in the result, with the Gateways that serve it.
type site struct {
	target
	gateways []*gateway

	// belowRoutePolicy marks a rule whose route has a SecurityPolicy too. Aether's merge would inherit from that one.
	belowRoutePolicy bool
}

// placement identifies the sites that can share a converted policy.
type placement struct {
	effective
	namespace string
	kind      object.Kind
}

func (e effective) nameAt(at site) key.Name {
	return key.Name{Namespace: at.Namespace, Name: e.Key.Name}
}

// placeParentPolicies converts the policies of a Gateway or ListenerSet, and those of its listeners.
func (c *converter) placeParentPolicies(p *parent) {
	placeOnParent(p, c.security, c.placeSecurity)
	placeOnParent(p, c.traffic, c.placeTraffic)
	placeOnParent(p, c.extensions, c.placeExtension)

	g := p.gateway
	servesHTTP := slices.ContainsFunc(g.listeners(), (*listener).isHTTP)
	if p.isGateway() && servesHTTP && (g.merged || !c.traffic.ofParent(p).exists()) {
		defaults := &trafficv1.TrafficPolicy{Spec: trafficv1.TrafficPolicySpec{
			TargetRefs: []targetRef{target{Key: p.key}.ref()},
			Timeouts:   &trafficv1.Timeouts{Request: new(defaultRequestTimeout)},
		}}
		g.Add(kindTrafficPolicy, key.NameOf(p.key), defaults)
	}
}

func placeOnParent(p *parent, all *policies, place func(effective, site)) {
	g, whole := p.gateway, all.ofParent(p)
	covered := p.listeners
	if p.isGateway() {
		covered = g.listeners()
	}
	switch {
	case p.isGateway() && g.merged:
		whole = effective{} // A policy on the Gateway would reach the other merged Gateways.
	case !p.isGateway() && !g.merged && whole == all.ofParent(g.parents[0]): // The ListenerSet inherits the policy.
	case whole.exists() && slices.ContainsFunc(covered, (*listener).isHTTP):
		place(whole, site{target: target{Key: p.key}, gateways: []*gateway{g}})
	}
	for _, l := range p.listeners {
		own := all.ofListener(l)
		if own != whole && l.isHTTP() {
			place(own, l.site())
		}
	}
}

// convertDetachedPolicies converts the policies of routes that the input does not connect to a converted Gateway.
func (c *converter) convertDetachedPolicies() {
	c.placeDetached(c.security, c.placeDetachedSecurity)
	c.placeDetached(c.traffic, c.placeTraffic)
	c.placeDetached(c.extensions, c.placeExtension)
	c.placeDetached(c.clients, nil)
}

func (c *converter) placeDetached(all *policies, place func(effective, site)) {
	for _, t := range all.detached() {
		e := effective{source: all.byTarget[t]}
		switch {
		case all.reached[target{Key: t.Key}]:
			e.Differs("spec", "%s does not exist, so nothing is converted for it", t)
		case place == nil || t.Kind != object.HTTPRoute && t.Kind != object.GRPCRoute:
			e.Unsupported("spec", "%s is not in the input, or Envoy Gateway does not serve it; convert the policy with its original Gateway and GatewayClass", t)
		default:
			e.Differs("spec", "the input does not attach %s to Envoy Gateway; the result keeps this target, but you must attach it to Aether", t)
			if e.merges {
				e.Close("spec.mergeType", "the policy to merge with is unknown; add the route and its Gateway to the input")
			}
			place(e, site{target: t})
		}
	}
}

func (c *converter) placeDetachedSecurity(e effective, at site) {
	if specOf[securitySpec](e).CORS != nil {
		e.Unsupported("spec.cors", "becomes a filter of %s; add the route and its Gateway to the input", at.target)
	}
	c.placeSecurity(e, at)
}

// deny makes a site respond with 403, whichever other policies it has.
func deny(e effective, at site) {
	e.Add(object.AuthPolicy, e.nameAt(at), migrate.DenyRequests(at.Namespace, at.ref()))
}
