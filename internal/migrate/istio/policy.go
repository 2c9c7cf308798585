package istio

import (
	"cmp"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/migrate"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/routing/foreign"
)

type policyAction string

const (
	allow  policyAction = "ALLOW"
	deny   policyAction = "DENY"
	custom policyAction = "CUSTOM"
)

// policy is an AuthorizationPolicy, or another object that acts like one.
type policy struct {
	*migrate.Subject
	action   policyAction
	clauses  []clause
	external *configv1.AccessExternalAuth // A CUSTOM policy has it.
	tokens   []jwtRule                    // A RequestAuthentication has them, and denies invalid tokens.
}

func (p *policy) allows() bool { return p.action == allow }

// favors reports whether a call benefits from having one of the values of a condition.
func (p *policy) favors(cond condition) bool { return p.allows() != cond.negated }

// widens reports a way of calling a pod that fails in Istio, although the policies allow its caller to send the same
// request. Aether's mesh encrypts every call between its pods, and does not know the address that a caller has dialed.
func widens(s *migrate.Subject, field, format string, args ...any) {
	s.Differs(field, "allows more than Istio: "+format, args...)
}

// denyAll makes the policy deny every call to its targets.
func (p *policy) denyAll() {
	*p = policy{Subject: p.Subject, action: deny, clauses: []clause{{}}}
}

// approximate reports a part of a clause that has no equivalent.
func (p *policy) approximate(cl clause, format string, args ...any) {
	effect := map[policyAction]string{allow: "allows fewer", deny: "denies more", custom: "checks more"}[p.action]
	p.Unsupported(cl.field, "%s, so the rule %s calls", fmt.Sprintf(format, args...), effect)
}

// binding is a policy with one set of pods that it protects.
type binding struct {
	*policy
	scope
	service *corev1.Service // It is set if a waypoint enforces the policy for this Service.
	ambient bool            // It is set if ztunnel enforces the policy, which reads no requests.
	ports   portSet
}

func (b *binding) atPod() bool { return b.service == nil }

func (c *converter) overlapping(s scope) []*binding {
	return slice.Where(c.bindings[s.namespace], func(b *binding) bool { return b.overlaps(s) })
}

type selector struct {
	MatchLabels labels.Set `json:"matchLabels"`
}

type workloadSelector struct {
	Labels labels.Set `json:"labels"`
}

type targetRef struct {
	Group     string      `json:"group"`
	Kind      object.Kind `json:"kind"`
	Name      string      `json:"name"`
	Namespace string      `json:"namespace"`
}

// attachment holds the fields with which Istio's policies select their targets.
type attachment struct {
	Selector   selector    `json:"selector"`
	TargetRef  *targetRef  `json:"targetRef"`
	TargetRefs []targetRef `json:"targetRefs"`
}

func (a attachment) refs() []targetRef {
	if a.TargetRef != nil {
		return append([]targetRef{*a.TargetRef}, a.TargetRefs...)
	}
	return a.TargetRefs
}

type authorizationSpec struct {
	attachment
	Action   policyAction `json:"action"`
	Rules    []policyRule `json:"rules"`
	Provider named        `json:"provider"`
}

type named struct {
	Name string `json:"name"`
}

func (c *converter) readPolicies() {
	for _, s := range c.Subjects("AuthorizationPolicy") {
		var spec authorizationSpec
		valid := s.Decode(&spec)
		if spec.Action == "AUDIT" || s.Meta.Annotations["istio.io/dry-run"] == "true" {
			s.Differs("", "only logs calls, and is not converted; use access logs, or an AccessPolicy with mode: Audit")
			continue
		}
		p := &policy{Subject: s, action: cmp.Or(spec.Action, allow)}
		for i, r := range spec.Rules {
			p.clauses = append(p.clauses, r.clauses(indexed("spec.rules", i))...)
			if valid && !r.isWellFormed() {
				valid = false
				s.Close(indexed("spec.rules", i), "has an empty list or entry, which Istio rejects")
			}
		}
		switch p.action {
		case allow, deny:
		case custom:
			p.external = c.external(s, spec.Provider.Name)
			if p.external == nil {
				p.action = deny
				s.Unsupported("", "the requests that need the authorization service are denied")
			}
		default:
			valid = false
			s.Close("spec.action", "the action %q is unknown", p.action)
		}
		if !valid {
			p.denyAll()
		}
		c.attach(p, spec.attachment)
	}
}

func (c *converter) attach(p *policy, to attachment) {
	for _, ref := range to.refs() {
		c.attachByRef(p, ref)
	}
	if len(to.refs()) == 0 {
		c.attachToGateways(p, to.Selector.MatchLabels)
		c.attachToPods(p, to.Selector.MatchLabels)
	}
}

// selectedGateways returns the gateways that an object in a namespace selects.
func (c *converter) selectedGateways(namespace string, selector labels.Set) []*gateway {
	return slice.Where(c.gateways, func(g *gateway) bool {
		return (namespace == g.Namespace || namespace == c.Istio.RootNamespace) && selects(selector, g.pod.Labels)
	})
}

func (c *converter) attachToGateways(p *policy, selector labels.Set) {
	for _, g := range c.selectedGateways(p.Key.Namespace, selector) {
		g.attach(p)
	}
}

func (c *converter) attachToPods(p *policy, selector labels.Set) {
	namespaces, isRoot := []string{p.Key.Namespace}, p.Key.Namespace == c.Istio.RootNamespace
	if isRoot {
		namespaces = c.namespaces
	}
	forGateways := len(selector) > 0 && len(c.selectedGateways(p.Key.Namespace, selector)) > 0
	for _, namespace := range namespaces {
		s := c.scope(namespace, selector)
		if forGateways && len(s.pods) == 0 {
			continue
		}
		if isRoot {
			p.Differs("", copiedFromRoot)
		}
		c.bind(&binding{policy: p, scope: s, ambient: c.isAmbient(s), ports: c.declaredPorts(s)})
	}
}

const copiedFromRoot = "applies to the whole mesh, but its replacement covers only the namespaces of the input; repeat it for each new namespace"

func (c *converter) bind(b *binding) {
	mayHaveSidecar := slices.ContainsFunc(c.dataplaneModes(b.scope), foreign.IstioMode.MayHaveSidecar)
	needsSidecar := b.tokens != nil || slices.ContainsFunc(b.clauses, clause.readsRequests)
	if b.ambient && mayHaveSidecar && needsSidecar {
		b.Differs("", "selects pods with and without a sidecar, and is converted as if none had one; select them separately")
	}
	lacksSidecar := b.ambient || !mayHaveSidecar
	if b.tokens != nil && b.atPod() && lacksSidecar {
		b.Info("", "has no effect on pods without a sidecar, because it has no targetRefs")
		return
	}
	c.bindings[b.namespace] = append(c.bindings[b.namespace], b)
	b.Fallback(migrate.DenyCalls(b.namespace, b.selector()))
}

// matchesPort reports whether a binding matches all calls of a caller to a port, some, or none.
func (c *converter) matchesPort(b *binding, id identity, port int32) (t truth) {
	for _, cl := range b.clauses {
		own := min(c.hasCaller(b.policy, cl, id), truthOf(b.hasPort(cl, port)))
		if b.action == custom || len(cl.except(callerAttributes...).except(portAttribute).conditions) > 0 {
			own = min(own, maybe)
		}
		t = max(t, own)
	}
	return t
}

// admits reports whether bindings allow all calls of a caller to a port of a scope, some, or none.
func (c *converter) admits(list []*binding, s scope, id identity, port int32) truth {
	var isolated, allowed, denied truth
	for _, b := range list {
		applies := max(maybe, truthOf(b.covers(s)))
		matches := min(applies, c.matchesPort(b, id, port))
		if b.allows() {
			isolated, allowed = max(isolated, applies), max(allowed, matches)
		} else {
			denied = max(denied, matches)
		}
	}
	return min(denied.not(), max(isolated.not(), allowed))
}
