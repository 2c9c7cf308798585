package istio

import (
	"cmp"
	"maps"
	"slices"

	"k8s.io/apimachinery/pkg/labels"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/migrate"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/routing/key"
)

type peerMode struct {
	Mode string `json:"mode"`
}

// isStrict treats an unknown mode as strict.
func (m peerMode) isStrict(inherited bool) bool {
	if m.inherits() {
		return inherited
	}
	return m.Mode != "PERMISSIVE" && !m.disables()
}

func (m peerMode) inherits() bool { return m.Mode == "" || m.Mode == "UNSET" }

func (m peerMode) disables() bool { return m.Mode == "DISABLE" }

func (m peerMode) or(inherited peerMode) peerMode {
	if m.inherits() {
		return inherited
	}
	return m
}

type peerSpec struct {
	Selector selector           `json:"selector"`
	MTLS     peerMode           `json:"mtls"`
	Ports    map[int32]peerMode `json:"portLevelMtls"`
}

// peerPolicy is a PeerAuthentication.
type peerPolicy struct {
	*migrate.Subject
	scope
	peerSpec
}

func (p *peerPolicy) modes() []peerMode { return append(slices.Collect(maps.Values(p.Ports)), p.MTLS) }

func (p *peerPolicy) disablesAnyPort() bool { return slices.ContainsFunc(p.modes(), peerMode.disables) }

func (c *converter) readPeerPolicies() {
	for _, s := range c.Subjects("PeerAuthentication") {
		p := &peerPolicy{Subject: s}
		valid := s.Decode(&p.peerSpec)
		if !valid {
			p.MTLS, p.Ports = peerMode{"STRICT"}, nil
		}
		for _, m := range p.modes() {
			switch {
			case m.disables():
				s.Differs("", "callers in the mesh use mutual TLS despite DISABLE, so rules see their identities")
			case m.isStrict(false) && m.Mode != "STRICT":
				s.Unsupported("", "the mode %q is unknown, and counts as STRICT", m.Mode)
			}
		}
		p.scope = c.scope(s.Key.Namespace, p.Selector.MatchLabels)
		c.peers = append(c.peers, p)
	}
}

// strictBy returns the policy that makes a namespace strict, or nil.
func (c *converter) strictBy(namespace string) *peerPolicy {
	if p := c.defaultPeer(namespace); p != nil && p.MTLS.isStrict(false) {
		return p
	}
	return nil
}

// defaultPeer returns the policy that sets the mode of a namespace, or nil. At each level, Istio uses the oldest policy.
func (c *converter) defaultPeer(namespace string) *peerPolicy {
	for _, level := range []string{namespace, c.Istio.RootNamespace} {
		found := slice.Where(c.peers, func(p *peerPolicy) bool { return p.namespace == level && len(p.labels) == 0 })
		if len(found) > 0 && !found[0].MTLS.inherits() {
			return found[0]
		}
	}
	return nil
}

func (c *converter) workloadPeers(s scope) []*peerPolicy {
	return slice.Where(c.peers, func(p *peerPolicy) bool { return p.namespace == s.namespace && len(p.labels) > 0 && p.overlaps(s) })
}

// isStrict reports whether all pods of a scope refuse plaintext on a port, some, or none. Port 0 stands for unlisted ports.
func (c *converter) isStrict(s scope, port int32) truth {
	inherited := c.strictBy(s.namespace) != nil
	result := truthOf(inherited)
	for _, p := range slices.Backward(c.workloadPeers(s)) {
		switch own := truthOf(p.Ports[port].isStrict(p.MTLS.isStrict(inherited))); {
		case p.covers(s):
			result = own
		case own != result:
			result = maybe
		}
	}
	return result
}

func (c *converter) convertPeerPolicies() {
	for _, namespace := range c.Namespaces() {
		p := c.strictBy(namespace)
		if p == nil || p.namespace != namespace && !slices.Contains(c.namespaces, namespace) {
			continue
		}
		o := migrate.Edit(c.Conversion, object.Namespace, c.namespace(namespace))
		o.Labels = labels.Merge(o.Labels, labels.Set{mesh.MTLSLabel: "strict"})
		p.Share(o)
		if p.namespace == c.Istio.RootNamespace {
			p.Differs("", copiedFromRoot)
		}
	}
	for _, p := range slice.Where(c.peers, func(p *peerPolicy) bool { return len(p.labels) > 0 }) {
		c.convertWorkloadPeer(p)
	}
}

func (c *converter) convertWorkloadPeer(p *peerPolicy) {
	inherited := c.strictBy(p.namespace) != nil
	strict := p.MTLS.isStrict(inherited)
	ports := key.Sorted(p.Ports, cmp.Compare)
	restricts := strict || slices.ContainsFunc(ports, func(port int32) bool { return p.Ports[port].isStrict(false) })
	if len(c.workloadPeers(p.scope)) > 1 {
		p.Differs("spec.selector", "another PeerAuthentication may select the same pods, which can then refuse plaintext that Istio accepts")
	}
	if !restricts && !inherited && len(c.overlapping(p.scope)) == 0 {
		return
	}
	if !strict {
		ports = distinct(ports, c.declaredPorts(p.scope).numbers())
		p.Differs("spec.mtls", "plaintext reaches only the ports that are listed, or that Services or containers declare")
		if len(ports) == 0 {
			p.Unsupported("spec.mtls", "the ports of the pods are unknown, so they refuse plaintext; add their Services or workloads to the input")
		}
	}
	open, lost := c.plaintextPorts(p.scope, ports)
	for _, port := range lost {
		p.Unsupported("", "port %d refuses plaintext, because other policies apply to its requests or to only some of its callers or pods", port)
	}
	c.openPorts(p.Subject, p.scope, open)
	if len(open) == 0 && restricts && !inherited {
		p.Info("", "any AccessPolicy makes its pods refuse plaintext, so this one denies only a ServiceAccount that does not exist")
		p.Add(object.AccessPolicy, key.NameOf(p.Key), &configv1.AccessPolicy{Spec: configv1.AccessPolicySpec{PodSelector: p.selector(), Rules: []configv1.AccessPolicyRule{denyNobody(p.namespace)}}})
	}
}

// plaintextPorts returns the ports that Istio opens to all callers without an identity. lost holds the ports that
// accept some plaintext in Istio, but cannot be opened.
func (c *converter) plaintextPorts(s scope, ports []int32) (open, lost []int32) {
	all := c.overlapping(s)
	for _, port := range ports {
		parsed := slices.ContainsFunc(all, func(b *binding) bool {
			return !b.ambient && b.ports[port]&declaredTCP == 0 && slices.ContainsFunc(b.clauses, func(cl clause) bool { return cl.readsRequests() && b.hasPort(cl, port) })
		})
		switch accepted := min(c.isStrict(s, port).not(), c.admits(slice.Where(all, (*binding).atPod), s, anonymous, port)); {
		case accepted == yes && !parsed:
			open = append(open, port)
		case accepted != no:
			lost = append(lost, port)
		}
	}
	return open, lost
}

func (c *converter) openPorts(subject *migrate.Subject, s scope, ports []int32) {
	var cidrs []configv1.CIDR
	if slices.ContainsFunc(c.bindings[s.namespace], func(b *binding) bool { return !labels.Conflicts(b.labels, s.labels) }) { // An entry without CIDRs would also allow all callers in the mesh.
		cidrs = migrate.AllAddresses()
	}
	for some := range slices.Chunk(ports, maxPorts) {
		o := &configv1.AccessPolicy{Spec: configv1.AccessPolicySpec{PodSelector: s.selector()}}
		for _, port := range some {
			o.Spec.PlaintextPorts = append(o.Spec.PlaintextPorts, configv1.PlaintextPort{Port: port, CIDRs: cidrs})
		}
		subject.Add(object.AccessPolicy, key.Name{Namespace: s.namespace, Name: subject.Key.Name + "-plaintext"}, o)
		c.denyLaterPods(subject, s)
	}
}

// keepPlaintext opens the ports on which an ALLOW policy needs no identity, because every AccessPolicy makes pods strict.
func (c *converter) keepPlaintext(b *binding) {
	if c.isStrict(b.scope, 0) == yes {
		return
	}
	if b.allows() && b.atPod() {
		clauses := slice.Where(b.clauses, func(cl clause) bool { return c.hasCaller(b.policy, cl, anonymous) != no })
		if len(clauses) == 0 {
			return
		}
		ports := b.ports.numbers()
		for _, cl := range clauses {
			ports = distinct(ports, cl.listedPorts())
		}
		open, _ := c.plaintextPorts(b.scope, ports)
		c.openPorts(b.Subject, b.scope, open)
	}
	b.Differs("", "pods with an AccessPolicy refuse callers outside the mesh, except on plaintextPorts")
}

// denyNobody returns a rule for a policy that must exist. Without any rule, it would isolate its pods.
func denyNobody(namespace string) configv1.AccessPolicyRule {
	return configv1.AccessPolicyRule{Action: configv1.AccessDeny, From: []configv1.AccessSource{{Namespace: namespace, ServiceAccount: new("no-such-account")}}}
}
