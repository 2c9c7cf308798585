package istio

import (
	"cmp"
	"maps"
	"slices"

	"k8s.io/apimachinery/pkg/labels"

	"aether.io/aether/internal/migrate"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/routing/foreign"
)

// This file handles the callers that have no identity in Istio, and get one in Aether.

const gainsIdentity = "so strict pods and rules for identities can accept them"

// disabledBy returns the policies that may turn mutual TLS off for a port of a scope. Port 0 stands for unlisted ports.
func (c *converter) disabledBy(s scope, port int32) (list []*peerPolicy) {
	inherited := cmp.Or(c.defaultPeer(s.namespace), &peerPolicy{})
	for _, p := range c.workloadPeers(s) {
		if p.Ports[port].or(p.MTLS).or(inherited.MTLS).disables() {
			list = append(list, p)
		}
		if p.covers(s) {
			return list
		}
	}
	if inherited.MTLS.disables() {
		list = append(list, inherited)
	}
	return list
}

// namedPorts returns 0, and the ports that the policies of a scope tell from the others.
func (c *converter) namedPorts(s scope) []int32 {
	ports := []int32{0}
	for _, p := range c.workloadPeers(s) {
		ports = slices.AppendSeq(ports, maps.Keys(p.Ports))
	}
	for _, b := range c.overlapping(s) {
		for _, cl := range b.clauses {
			ports = append(ports, portsIn(cl.only(portAttribute).conditions)...)
		}
	}
	return distinct(ports)
}

// denyDisabledPorts denies the ports on which a rule requires an identity that Istio never sees.
func (c *converter) denyDisabledPorts(b *binding) {
	clauses := slice.Where(b.clauses, func(cl clause) bool { return slices.ContainsFunc(cl.only(callerAttributes...).conditions, b.favors) })
	if len(clauses) == 0 || b.ambient || !b.atPod() || !slices.ContainsFunc(c.peers, (*peerPolicy).disablesAnyPort) {
		return
	}
	c.denyLaterPods(b.Subject, b.scope)
	named := c.namedPorts(b.scope)
	for _, p := range c.peers {
		s := c.scope(b.namespace, labels.Merge(b.labels, p.labels))
		ports := slice.Where(named, func(port int32) bool {
			return slices.Contains(c.disabledBy(b.scope, port), p) && slices.ContainsFunc(clauses, func(cl clause) bool { return cl.hasPort(port) }) &&
				c.admits(slice.Where(c.overlapping(s), (*binding).atPod), s, anonymous, port) != yes
		})
		if len(ports) == 0 {
			continue
		}
		if ports[0] == 0 {
			ports = nil
		}
		o := b.add("-no-identity", migrate.DenyCalls(s.namespace, s.selector(), ports...).Spec)
		b.Unsupported("spec.rules", "a rule needs an identity, but mutual TLS is off under %s, so AccessPolicy %s denies those calls; replace DISABLE with PERMISSIVE", p.Key, o.Name)
	}
}

// noteCallersOutsideIstio reports the workloads and namespaces without proxies.
func (c *converter) noteCallersOutsideIstio() {
	for _, w := range c.Workloads {
		namespace := object.Key{Kind: object.Namespace, Name: w.Owner.Namespace}
		switch {
		case !slices.Contains(c.namespaces, namespace.Name), !slices.Contains(c.pods[namespace.Name], w.Pod):
		case foreign.IstioModeOf(c.namespace(namespace.Name).Labels, w.Pod).IsEnrolled():
		case foreign.OptsOutOfIstio(w.Pod):
			widens(c.Native(w.Owner), "", "the pods opt out of Istio but get an identity in Aether, %s; to keep them out, label them %s=false", gainsIdentity, mesh.ManagedLabel)
		case c.Objects[namespace] != nil:
			widens(c.Native(namespace), "metadata.labels", "pods without a proxy of Istio get an identity if the namespace joins Aether's mesh, %s", gainsIdentity)
		}
	}
}
