package istio

import (
	"cmp"
	"reflect"
	"slices"
	"strings"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/key"
)

// accessRule is a rule with the issuers that its policy needs.
type accessRule struct {
	configv1.AccessPolicyRule
	verifier verifier
}

func (c *converter) convertAccess() {
	for _, namespace := range key.Sorted(c.bindings, strings.Compare) {
		for _, b := range c.bindings[namespace] {
			c.convertBinding(b)
		}
	}
}

func (c *converter) convertBinding(b *binding) {
	var rules []accessRule
	for _, cl := range b.clauses {
		if b.tokens != nil { // The agent finds the token itself.
			cl = cl.except(headerAttribute, queryAttribute)
		}
		for _, r := range c.rulesOf(b, cl) {
			rules = mergeRule(rules, r)
		}
	}
	if len(rules) == 0 && len(b.clauses) > 0 && !b.allows() && b.tokens == nil {
		b.Differs("", "no rule can match a caller in the mesh, so the AccessPolicy in %s denies only a ServiceAccount that does not exist", b.namespace)
		rules = []accessRule{{AccessPolicyRule: denyNobody(b.namespace)}}
	}
	specs := b.specs(rules)
	if b.allows() {
		specs = orZero(specs)
	}
	for _, spec := range specs {
		spec.PodSelector = b.selector()
		b.add("", spec)
	}
	if b.closesOtherPorts() {
		c.closeOtherPorts(b)
	}
	if b.atPod() {
		c.noteBothPaths(b)
	} else {
		c.separateLayers(b)
	}
	if b.dependsOnOthers() {
		c.denyLaterPods(b.Subject, b.scope)
	}
	c.denyDisabledPorts(b)
	c.keepPlaintext(b)
}

func (b *binding) add(suffix string, spec configv1.AccessPolicySpec) *configv1.AccessPolicy {
	o := &configv1.AccessPolicy{Spec: spec}
	b.Add(object.AccessPolicy, key.Name{Namespace: b.namespace, Name: b.Key.Name + suffix}, o)
	return o
}

// specs distributes rules over policies, each of which reads tokens from one location.
func (b *binding) specs(rules []accessRule) (list []configv1.AccessPolicySpec) {
	const maxRules = 32
	for _, r := range rules {
		var jwt *configv1.AccessJWT
		if r.verifier.rules != nil {
			jwt = r.verifier.forPods()
		}
		if !r.verifier.hasUniformHeaders() {
			b.Close("", mixedHeaders)
		}
		i := slices.IndexFunc(list, func(s configv1.AccessPolicySpec) bool {
			return len(s.Rules) < maxRules && (jwt == nil || s.JWT == nil || reflect.DeepEqual(jwt, s.JWT))
		})
		if i < 0 {
			i = len(list)
			list = append(list, configv1.AccessPolicySpec{})
		}
		list[i].Rules = append(list[i].Rules, r.AccessPolicyRule)
		list[i].JWT = cmp.Or(list[i].JWT, jwt)
		if r.Action == configv1.AccessExternal {
			list[i].External = b.external
		}
	}
	return list
}

// mergeRule adds a rule, or extends an earlier rule that differs only in its requests.
func mergeRule(list []accessRule, r accessRule) []accessRule {
	const maxEntries = 16
	for i, earlier := range list {
		entries := slices.Concat(earlier.HTTP, r.HTTP)
		mergeable := (earlier.HTTP == nil) == (r.HTTP == nil) && len(entries) <= maxEntries
		earlier.HTTP = r.HTTP
		if mergeable && reflect.DeepEqual(earlier, r) {
			list[i].HTTP = entries
			return list
		}
	}
	return append(list, r)
}

func (c *converter) rulesOf(b *binding, cl clause) (rules []accessRule) {
	for _, cond := range cl.except(callerAttributes...).except(requestAttributes...).except(portAttribute).conditions {
		b.approximate(cl, "an AccessPolicy has no condition for %s", cond.attribute)
		if b.allows() {
			return nil
		}
	}
	callers := c.callersOf(b, cl)
	for _, r := range c.operationsOf(b, cl) {
		for _, caller := range callers {
			r.From, r.NotFrom = caller.From, caller.NotFrom
			rules = append(rules, r)
		}
	}
	return rules
}

// operationsOf returns the rules for a clause, without their callers.
func (c *converter) operationsOf(b *binding, cl clause) (rules []accessRule) {
	ports, all := c.portsOf(b, cl)
	ports = c.withoutDeferred(b, ports)
	if !all && b.atPod() && cl.listedPorts() == nil {
		b.noteDeclaredPorts(cl)
	}
	whole := accessRule{AccessPolicyRule: configv1.AccessPolicyRule{Action: configv1.AccessDeny}}
	if b.allows() {
		whole.Action = configv1.AccessAllow
	}
	if cl.readsRequests() || b.action == custom {
		var parsed []int32
		parsed, ports = b.splitPorts(cl, ports)
		rules = c.requestRules(b, cl, whole, parsed)
		// On a TCP port, Istio skips an ALLOW rule for requests, and applies a DENY rule without those conditions.
		if b.allows() || b.tokens != nil {
			return rules
		}
	}
	if all {
		return []accessRule{whole}
	}
	return append(rules, whole.onPorts(ports)...)
}

func (r accessRule) onPorts(ports []int32) (rules []accessRule) {
	for some := range slices.Chunk(ports, maxPorts) {
		r.Ports = some
		rules = append(rules, r)
	}
	return rules
}

func (c *converter) requestRules(b *binding, cl clause, r accessRule, ports []int32) (rules []accessRule) {
	if len(ports) == 0 {
		return nil
	}
	entries, possible := b.httpEntries(cl)
	if !possible {
		return nil
	}
	r.HTTP = entries
	if b.action == custom {
		r.Action = configv1.AccessExternal
	}
	for _, t := range c.tokenTestsAt(b, cl) {
		r.JWT, r.NotJWT, r.verifier = t.with, t.without, t.verifier
		rules = append(rules, r.onPorts(ports)...)
	}
	return rules
}

func (b *binding) noteDeclaredPorts(cl clause) {
	switch {
	case b.tokens != nil && (len(b.ports) > 0 || len(b.labels) == 0):
		b.Differs(cl.field, "the pods fetch the keys, and verify tokens on the ports that Services or containers declare; other ports are denied")
	case b.tokens != nil:
		b.Close(cl.field, "the ports of the pods are unknown; add their Services or workloads to the input")
	case len(b.ports) == 0 && len(b.labels) > 0 && b.namespace == b.Key.Namespace:
		b.approximate(cl, "the input has no Service or workload that declares the ports of the pods")
	default:
		b.Differs(cl.field, "the rule needs a list of ports, so it has those that Services or containers declare, and other ports are denied")
	}
}

// splitPorts separates the ports on which Istio reads requests from the others.
func (b *binding) splitPorts(cl clause, ports []int32) (parsed, opaque []int32) {
	if b.ambient {
		b.Differs(cl.field, "ztunnel reads no requests, so the conditions on them count against the caller, as they do in Istio")
		return nil, ports
	}
	for _, port := range ports {
		declared := b.ports[port]
		switch {
		case declared == declaredHTTP:
		case declared&declaredTCP == 0:
			b.Differs(cl.field, "port %d declares no protocol and is parsed as HTTP; if it carries another protocol, set its appProtocol to tcp and convert again", port)
		case declared != declaredTCP && b.tokens != nil:
			b.Close(cl.field, "Services declare port %d both as TCP and as another protocol; select their pods separately", port)
		case declared != declaredTCP, b.action == custom:
			b.Unsupported(cl.field, "a Service declares port %d as TCP, so the conditions on requests count against its callers", port)
		}
		if declared&declaredTCP == 0 {
			parsed = append(parsed, port)
		} else {
			opaque = append(opaque, port)
		}
	}
	return parsed, opaque
}
