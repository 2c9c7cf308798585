package istio

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/migrate"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/routing/foreign"
	"aether.io/aether/internal/routing/key"
)

// waypointOf returns the identity of the waypoint of a Service or ServiceEntry, which is also the name of its Gateway.
func (c *converter) waypointOf(o metav1.Object) (identity, bool) {
	return foreign.WaypointOf(c.namespace(o.GetNamespace()).Labels, o)
}

func (c *converter) isWaypoint(id identity) bool {
	return foreign.IsWaypoint(c.Objects[id.Object(object.Gateway)])
}

// attachByRef finds the gateways and Services behind a reference. Without any, the pods to protect are unknown.
func (c *converter) attachByRef(p *policy, ref targetRef) {
	name := key.Name{Namespace: p.Key.Namespace, Name: ref.Name}
	gateways := slice.Where(c.gateways, func(g *gateway) bool {
		return g.native != nil && (ref.Kind == object.Gateway && nameOf(g.native) == name || ref.Kind == object.GatewayClass && string(g.native.Spec.GatewayClassName) == ref.Name)
	})
	for _, g := range gateways {
		g.attach(p)
	}
	targets := func(kind object.Kind, o metav1.Object) bool {
		waypoint, has := c.waypointOf(o)
		viaWaypoint := ref.Kind == object.Gateway && waypoint == name || ref.Kind == object.GatewayClass && ref.Name == foreign.WaypointClass
		return ref.Kind == kind && nameOf(o) == name || has && viaWaypoint
	}
	c.egressGuards = append(c.egressGuards, egressGuard{p.Key, func(e serviceEntry) bool {
		return targets(e.Key.Kind, &metav1.ObjectMeta{Namespace: e.Key.Namespace, Name: e.Key.Name, Labels: e.Meta.Labels})
	}})
	services := slice.Where(migrate.All[*corev1.Service](c.Conversion), func(s *corev1.Service) bool { return targets(object.Service, s) })
	onlyServices := foreign.TrafficOf(c.Objects, name.Object(ref.Kind)) == foreign.ServiceTraffic
	known := onlyServices && len(gateways)+len(services) > 0
	for _, s := range services {
		c.attachToService(p, s)
	}
	if !known {
		p.Fallback(migrate.DenyCalls(name.Namespace, configv1.PodSelector{}))
		p.Close("spec.targetRefs", "the pods behind %s %s are unknown; target Services, and add them to the input", ref.Kind, ref.Name)
	}
}

func (c *converter) attachToService(p *policy, s *corev1.Service) {
	b := &binding{policy: p, scope: c.scope(s.Namespace, s.Spec.Selector), service: s, ports: portSet{}}
	b.ports.add(s, b.pods)
	c.bind(b)
	unresolved := func(port corev1.ServicePort) bool { return mesh.IsTCP(&port) && len(targetPorts(&port, b.pods)) == 0 }
	switch {
	case len(b.labels) == 0:
		p.Close("spec.targetRefs", "Service %s has no selector, so its pods are unknown", nameOf(s))
	case len(b.pods) == 0 && slices.ContainsFunc(s.Spec.Ports, unresolved):
		p.Close("spec.targetRefs", "Service %s has a named target port; add its workload to the input", nameOf(s))
	default:
		p.Differs("spec.targetRefs", "the pods enforce the policy, so it also applies to calls that bypass the waypoint, such as those to a pod IP")
	}
}

// defersTo returns the ALLOW policies of Services that take the place of the pods' own ALLOW policy on a port.
func (c *converter) defersTo(b *binding, port int32) []*binding {
	if !b.atPod() || !b.allows() || slices.ContainsFunc(b.clauses, func(cl clause) bool { return cl.listedPorts() == nil }) {
		return nil
	}
	return slice.Where(c.bindings[b.namespace], func(o *binding) bool { return !o.atPod() && o.allows() && o.ports[port] != 0 && o.covers(b.scope) })
}

// withoutDeferred removes the ports on which a rule of the pods would lift the conditions of their Service's rules.
func (c *converter) withoutDeferred(b *binding, ports []int32) (kept []int32) {
	for _, port := range ports {
		layer := c.defersTo(b, port)
		if layer == nil {
			kept = append(kept, port)
			continue
		}
		service := layer[0].service
		waypoint, _ := c.waypointOf(service)
		b.Differs("", "the policies of Service %s decide all calls to port %d, including those to a pod IP", service.Name, port)
		for _, id := range c.identities {
			if id != waypoint && c.matchesPort(b, id, port) != no && c.admits(layer, b.scope, id, port) == no {
				b.Unsupported("", "some callers may reach port %d only at a pod IP, and are now denied; allow them for Service %s too", port, service.Name)
			}
		}
	}
	return kept
}

// separateLayers denies the callers that would pass only because the Allow rules of a pod add up. In Istio, a call to
// a Service must pass the waypoint's policies, and then the pod's policies as a call from the waypoint.
func (c *converter) separateLayers(b *binding) {
	all := c.overlapping(b.scope)
	layer := slice.Where(all, func(o *binding) bool { return o.service == b.service })
	if layer[0] != b {
		return
	}
	own := slice.Where(layer, (*binding).allows)
	others := slice.Where(all, func(o *binding) bool { return o.service != b.service && o.allows() })
	waypoint, hasWaypoint := c.waypointOf(b.service)
	// The other policies of the pods keep their effect, because they see the same caller and request as in Istio.
	atPod := slice.Where(all, func(o *binding) bool { return o.atPod() && o.tokens == nil && (hasWaypoint || o.allows()) })
	spec := configv1.AccessPolicySpec{PodSelector: b.selector()}
	for _, port := range b.ports.numbers() {
		gains := func(id identity) bool {
			peer := id
			if hasWaypoint {
				peer = waypoint
			}
			admitted := c.admits(own, b.scope, id, port)
			byOthers := slices.ContainsFunc(others, func(o *binding) bool { return c.matchesPort(o, id, port) != no && c.defersTo(o, port) == nil })
			return byOthers && admitted != yes && id != waypoint || admitted != no && c.admits(atPod, b.scope, peer, port) != yes
		}
		for _, rule := range c.callerRules(gains) {
			rule.Action, rule.Ports = configv1.AccessDeny, []int32{port}
			spec.Rules = append(spec.Rules, rule)
		}
	}
	if len(spec.Rules) > 0 {
		o := b.add("-layers", spec)
		b.Unsupported("", "the policies of Service %s and other policies of its pods allow different calls, but Allow rules add up; AccessPolicy %s denies the affected callers", b.service.Name, o.Name)
	}
}

// noteBothPaths reports a policy of pods that denies a call on only one of its two paths, through a waypoint or to a
// pod IP. An AccessPolicy cannot tell them apart.
func (c *converter) noteBothPaths(b *binding) {
	for _, service := range c.services[b.namespace] {
		behind, ports := c.scope(b.namespace, service.Spec.Selector), portSet{}
		waypoint, hasWaypoint := c.waypointOf(service)
		if !hasWaypoint || len(behind.labels) == 0 || !behind.overlaps(b.scope) {
			continue
		}
		ports.add(service, behind.pods)
		all := c.overlapping(behind)
		layer := slice.Where(all, func(o *binding) bool { return o.service == service })
		deniesWaypoint := func(port int32) bool {
			return c.admits([]*binding{b}, behind, waypoint, port) != yes && c.admits(slice.Where(all, (*binding).atPod), behind, waypoint, port) != yes
		}
		replaced := b.allows() && slices.ContainsFunc(layer, (*binding).allows)
		if !replaced && slices.ContainsFunc(b.clauses, func(cl clause) bool { return cl.has(callerAttributes...) }) {
			b.Differs("spec.rules", "the callers of Service %s arrive with their own identities instead of the waypoint's; check that the rules allow them", service.Name)
		}
		switch {
		case len(layer) == 0 && slices.ContainsFunc(ports.numbers(), deniesWaypoint):
			widens(b.Subject, "spec.rules", "the pods deny their waypoint, but a caller that may call a pod IP may now call Service %s too", service.Name)
		case replaced:
			widens(b.Subject, "spec.rules", "a caller that may call Service %s through its waypoint may now send the same call to a pod IP", service.Name)
		}
	}
}

// noteWaypoints reports a rule of a pod that treats a waypoint unlike other callers.
func (c *converter) noteWaypoints(b *binding, cl clause) {
	for _, id := range slice.Where(c.identities, c.isWaypoint) {
		if b.atPod() && c.hasCaller(b.policy, cl, id) != c.hasCaller(b.policy, cl, identity{Namespace: id.Namespace}) {
			b.Differs(cl.field, "names the waypoint %s, but its callers now arrive with their own identities; check that the rules allow them", id)
		}
	}
}
