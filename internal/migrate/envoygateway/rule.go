package envoygateway

import (
	"cmp"
	"fmt"
	"slices"

	"k8s.io/utils/ptr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	trafficv1 "aether.io/aether/api/config/v1/traffic"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/routing/key"
)

// ruleSettings holds the behavior of a rule that needs a TrafficPolicy in Aether, and the objects that it replaces.
type ruleSettings struct {
	spec    trafficv1.TrafficPolicySpec
	sources []*source
}

func (s ruleSettings) needsPolicy() bool { return !equal(s.spec, trafficv1.TrafficPolicySpec{}) }

// ruleBuilder converts one rule in place. A filter or backend that it cannot convert stays, and Aether responds with 500.
type ruleBuilder struct {
	ruleSettings
	rule
	c     *converter
	v     *variant
	route *route
	field string

	backendHosts []string // The list has each hostname once, and an empty one for a Service.
}

func (c *converter) convertRule(v *variant, r *route, index int) ruleSettings {
	b := &ruleBuilder{c: c, v: v, route: r, rule: r.rules[index], field: fmt.Sprintf("spec.rules[%d]", index)}
	b.convertBackends()
	if b.http != nil {
		b.convertFilters()
		b.convertCORS()
		if t := b.http.Timeouts; t != nil && extendsIdleTimeout(cmp.Or(t.BackendRequest, t.Request), v.gateways) {
			v.Differs(b.field+".timeouts", "no longer raises the idle timeout of WebSockets to 1 hour; set timeouts.idle in a TrafficPolicy")
		}
	}
	return b.ruleSettings
}

// nameRule lets a policy target a rule. The only rule of a route needs no name.
func (r *route) nameRule(index int) {
	if r.rules[index].section() != "" || len(r.rules) == 1 {
		return
	}
	name := fmt.Sprint("rule-", index)
	for slices.ContainsFunc(r.rules, func(other rule) bool { return other.section() == name }) {
		name += suffix
	}
	*r.rules[index].name = new(gatewayv1.SectionName(name))
}

// addRuleSettings adds a binding policy, which can share its target with a converted BackendTrafficPolicy.
func (c *converter) addRuleSettings(v *variant, r *route, section string, s ruleSettings) {
	for _, from := range s.sources {
		from.Share(r.Object)
	}
	if !s.needsPolicy() {
		return
	}
	policy := &trafficv1.TrafficPolicy{Spec: s.spec}
	policy.Spec.TargetRefs = []targetRef{target{r.key(), section}.ref()}
	policy.Spec.Binding = true
	// Beside such a policy, a merge would restore the less specific settings that it replaces.
	policy.Spec.Merge = c.traffic.byTarget[target{v.Key, section}] == nil
	v.Add(kindTrafficPolicy, key.Name{Namespace: r.GetNamespace(), Name: v.Key.Name + "-" + cmp.Or(section, "rules")}, policy)
}

func (b *ruleBuilder) convertBackends() {
	for i, ref := range b.backends {
		field := fmt.Sprintf("%s.backendRefs[%d]", b.field, i)
		to := b.convertBackend(field, ref)
		b.backendHosts = slice.AppendNew(b.backendHosts, to.hostname)
		switch {
		case to.unverifiedTLS != nil && !b.route.isHTTP():
			b.v.Unsupported(field, "a layer 4 route cannot use TLS without verification")
		case i == 0:
			b.spec.BackendTLS = to.unverifiedTLS
		case !equal(b.spec.BackendTLS, to.unverifiedTLS):
			b.v.Unsupported(field, "all backends of a rule must have the same insecureSkipVerify and sni")
		}
	}
	if b.spec.BackendTLS == nil {
		return
	}
	for _, g := range b.v.gateways {
		g.parameters.Spec.Backends.AllowUnverifiedTLS = new(true)
	}
}

// convertBackend points a reference to a Backend at its Service. For other references, it returns the zero value.
func (b *ruleBuilder) convertBackend(field string, ref *gatewayv1.BackendObjectReference) service {
	namespace := b.v.Key.Namespace
	old := key.Resolve(namespace, ref.Namespace, ref.Name).Object(object.Kind(ptr.Deref(ref.Kind, "Service")))
	call := backendCall{to: old, port: ref.Port, grpc: b.route.isHTTP() && b.http == nil}
	if old.Kind == object.Service {
		if b.route.kind != b.v.Key.Kind && b.c.granted(b.v.Key, old) {
			b.v.Grant(b.route.kind, namespace, old)
		}
		if b.route.isHTTP() && ref.Port != nil && b.c.granted(b.v.Key, old) {
			b.c.keepPlaintext(old, *ref.Port)
			b.c.compareProtocols(b.v.Subject, field, call)
		}
		return service{}
	}
	to := b.c.service(old)
	if to == nil || ptr.Deref(ref.Group, "") != group || !b.c.granted(b.v.Key, old) {
		b.v.Unsupported(field, "%s is not in the input, lacks a ReferenceGrant or cannot be converted, so its requests fail", old)
		return service{}
	}
	b.c.compareProtocols(b.v.Subject, field, call)
	*ref = to.ref(namespace)
	b.v.Grant(b.route.kind, namespace, to.name.Object(object.Service))
	if to.external {
		for _, g := range b.v.gateways {
			g.allowExternalNames()
		}
	}
	return *to
}
