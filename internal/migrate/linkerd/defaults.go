package linkerd

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/intstr"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/migrate"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/foreign"
	"aether.io/aether/internal/routing/key"
)

// level is a default policy. Each level includes the callers of the lower ones.
type level uint8

const (
	noClients level = iota
	meshedClients
	clusterClients
	allClients
)

// maxPorts is the limit of a rule's ports, and of a policy's plaintextPorts.
const maxPorts = 16

func readLevel(s *migrate.Subject, field, policy string) level {
	switch policy {
	case foreign.LinkerdOpenPolicy:
		return allClients
	case "audit":
		s.Differs(field, "unauthorized calls are allowed without a log entry; to log them, add an AccessPolicy with mode: Audit")
		return allClients
	case "cluster-unauthenticated":
		return clusterClients
	case "cluster-authenticated":
		s.Differs(field, "callers in the other clusters of Aether's mesh are allowed too")
		return meshedClients
	case "all-authenticated":
		return meshedClients
	case "deny":
	default:
		s.Unsupported(field, "the policy %q is unknown, so it allows no caller", policy)
	}
	return noClients
}

func (c *converter) clientsOf(l level) clients {
	return map[level]clients{
		meshedClients:  {meshed: allIdentities()},
		clusterClients: {allIdentities(), c.clusterNetworks},
		allClients:     {allIdentities(), allNetworks()},
	}[l]
}

// namespace returns an object with only a name if the input lacks the Namespace.
func (c *converter) namespace(name string) *corev1.Namespace {
	if o, exists := c.Objects[object.Key{Kind: object.Namespace, Name: name}].(*corev1.Namespace); exists {
		return o
	}
	return &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: name}}
}

// namespaceDefault returns the default policy of a namespace, and the object that sets it.
func (c *converter) namespaceDefault(name string) (*migrate.Subject, level) {
	o := c.namespace(name)
	s, field, policy := c.native(object.Namespace, o), foreign.LinkerdPolicyAnnotation, o.Annotations[foreign.LinkerdPolicyAnnotation]
	if policy == "" {
		s, field, policy = c.Native(c.mesh.Source), "proxy.defaultInboundPolicy", c.mesh.DefaultPolicy
	}
	return s, readLevel(s, field, policy)
}

func (c *converter) convertDefaults() {
	if c.mesh.DefaultPolicy != foreign.LinkerdOpenPolicy && c.mesh.DefaultPolicy != "audit" {
		c.Native(c.mesh.Source).Differs("proxy.defaultInboundPolicy", widens+"only the namespaces of the input get a replacement; repeat it for each new namespace, or set mesh.defaultAccess")
	}
	for _, name := range c.namespaces() {
		c.convertNamespace(c.namespace(name))
	}
	for _, p := range c.pods {
		for _, port := range p.probePorts {
			if p.levelOf(port) < clusterClients && !foreign.IsLinkerdPort(intstr.FromInt32(port)) {
				p.noteProbes(p.Subject, "", port)
			}
		}
		_, inherited := c.namespaceDefault(p.Key.Namespace)
		special := p.level != inherited || p.level == clusterClients || p.annotations[foreign.LinkerdIdentityAnnotation] != "" ||
			slices.ContainsFunc(p.ports, func(port int32) bool { return p.levelOf(port) != inherited })
		if special && !p.hasPolicy {
			policy := &configv1.AccessPolicy{Spec: configv1.AccessPolicySpec{PodSelector: p.selector()}}
			p.Add(object.AccessPolicy, key.NameOf(p.Key), policy)
			p.Info("", "the policy selects pods by their labels; check that those stay the same in a rollout")
			c.openOtherPorts(p.Subject, policy)
		}
	}
}

func (c *converter) convertNamespace(o *corev1.Namespace) {
	own := c.native(object.Namespace, o)
	noteAnnotations(own, o.Annotations, nil)
	if c.Objects[own.Key] == nil && o.Name != c.mesh.Source.Namespace {
		c.Note(migrate.Warning, "the input lacks %s, so its default policy is unknown; assuming that of the cluster", own.Key)
	}
	s, l := c.namespaceDefault(o.Name)
	if l == allClients && o.Annotations[foreign.LinkerdIdentityAnnotation] != "" {
		s = own
	} else if l == allClients {
		return
	}
	if l == noClients {
		s.Add(object.AccessPolicy, key.Name{Namespace: o.Name, Name: "default-deny"}, &configv1.AccessPolicy{})
		return
	}
	if l > meshedClients {
		s.Differs("", "callers outside the mesh reach only the declared ports of the workloads in the input")
	}
	edited := migrate.Edit(c.Conversion, object.Namespace, o)
	edited.Labels = labels.Merge(edited.Labels, labels.Set{mesh.MTLSLabel: mesh.MTLSStrict})
	s.Share(edited)
}

// openOtherPorts applies the default policy to the ports without a Server, which the policy would otherwise close.
func (c *converter) openOtherPorts(s *migrate.Subject, policy *configv1.AccessPolicy) {
	spec := &policy.Spec
	pods := c.selectPods(policy.Namespace, spec.PodSelector)
	var declared, open []int32
	for _, p := range pods {
		declared = append(declared, p.ports...)
		p.hasPolicy = p.hasPolicy || s.Key.Kind != kindServer
	}
	if len(pods) == 0 {
		s.Differs("", "the input has none of the selected pods, so the policy closes their other ports; add the workloads")
	} else if slices.ContainsFunc(pods, func(p *pod) bool { return p.level != noClients }) {
		s.Differs("", "the policy closes the ports that no container or Service of its pods declares")
	}
	slices.Sort(declared)
	for _, port := range slices.Compact(declared) {
		allowed := c.clientsOf(c.commonLevel(s, pods, port))
		if allowed.meshed != nil {
			open = append(open, port)
			c.noteLaterPods(s, policy, port)
		}
		if allowed.plaintext != nil {
			spec.PlaintextPorts = append(spec.PlaintextPorts, allowed.plaintext.entry(port))
		}
	}
	for ports := range slices.Chunk(open, maxPorts) {
		spec.Rules = append(spec.Rules, configv1.AccessPolicyRule{Action: configv1.AccessAllow, From: allIdentities(), Ports: ports})
	}
}

// noteLaterPods reports the Servers whose port a policy opens, if a later pod can match both selectors.
func (c *converter) noteLaterPods(s *migrate.Subject, policy *configv1.AccessPolicy, port int32) {
	for _, o := range c.servers {
		if o.port == port && o.Key.Namespace == policy.Namespace && !conflicts(*o.PodSelector, policy.Spec.PodSelector) {
			s.Differs("", widens+"port %d would be open on a later pod that %s selects too; convert again before you add one", port, o.Key)
		}
	}
}

func conflicts(a, b configv1.PodSelector) bool {
	for name, value := range a.MatchLabels {
		if other, exists := b.MatchLabels[name]; exists && other != value {
			return true
		}
	}
	return false
}

// commonLevel returns the lowest default policy that some pods have for a port. A port with a Server has none, and a
// Server without known pods may select any.
func (c *converter) commonLevel(s *migrate.Subject, pods []*pod, port int32) level {
	lowest, highest := allClients, noClients
	for _, p := range pods {
		l := p.levelOf(port)
		if slices.ContainsFunc(c.servers, func(o *server) bool { return o.port == port && slices.Contains(o.pods, p) }) {
			l = noClients
		}
		lowest = min(lowest, l)
		if slices.Contains(p.ports, port) {
			highest = max(highest, l)
		}
	}
	if slices.ContainsFunc(c.servers, func(o *server) bool { return o.port == port && o.Key.Namespace == s.Key.Namespace && len(o.pods) == 0 }) {
		lowest = noClients
	}
	if lowest < highest {
		s.Differs("", "the selected pods may have different policies for port %d, so the strictest applies to all", port)
	}
	return lowest
}
