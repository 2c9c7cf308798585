package suggest

import (
	"maps"
	"slices"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/mesh/observe"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/routing/podpolicy"
	"aether.io/aether/internal/routing/report"
)

// plaintextPorts opens the ports of the callers. It sets no CIDRs: a pod's address changes when it restarts, and the
// source address of the API server or a load balancer depends on the node.
func (c *Cluster) plaintextPorts(callers []observe.Plaintext, n notes) (open []configv1.PlaintextPort) {
	sources := map[uint16][]string{}
	for _, p := range callers {
		sources[p.Port] = append(sources[p.Port], c.Describe(p.Source))
	}
	for _, port := range slices.Sorted(maps.Keys(sources)) {
		who := report.Abbreviate(slices.Compact(slices.Sorted(slices.Values(sources[port]))))
		switch {
		case c.settings.NoPlaintextPorts:
			n.add("Left out: plaintext from %s to port %d, because the Helm value mesh.allowPlaintextPorts is false. Add the callers to the mesh.", who, port)
		case port == 0 || slices.Contains(mesh.ReservedPorts(), port):
			n.add("Left out: plaintext from %s to port %d, which belongs to the mesh.", who, port)
		case len(open) == maxPorts:
			n.add("Left out: plaintext from %s to port %d, because a policy has at most %d plaintextPorts. List it in a second policy.", who, port, maxPorts)
		default:
			open = append(open, configv1.PlaintextPort{Port: int32(port)})
			n.add("plaintextPorts opens port %d to every address and request, because %s had no identity. Add cidrs, or add the callers to the mesh and remove the entry.", port, who)
		}
	}
	return open
}

// openedPorts returns the plaintextPorts of all policies that share a pod with the policy of a workload. A request
// rule in any of them would conflict with such a port.
func (s *Survey) openedPorts(workloads []*workload) map[*workload][]configv1.PlaintextPort {
	own, policies := map[*workload][]configv1.PlaintextPort{}, map[*workload]podpolicy.Policy{}
	for _, w := range workloads {
		own[w] = s.cluster.plaintextPorts(w.traffic().Plaintext, notes{})
		policies[w] = podpolicy.Compile(&configv1.AccessPolicy{Spec: configv1.AccessPolicySpec{PodSelector: w.owners[0].selector}}, "", "")
	}
	opened := maps.Clone(own)
	for _, pod := range s.pods {
		selecting := slice.Filter(workloads, func(w *workload) bool { return policies[w].Selects(pod.Labels) })
		for _, w := range selecting {
			for _, other := range selecting {
				opened[w] = append(opened[w], own[other]...)
			}
		}
	}
	return opened
}

func opens(list []configv1.PlaintextPort, port uint32) bool {
	return slices.ContainsFunc(list, func(p configv1.PlaintextPort) bool { return uint32(p.Port) == port })
}

// IsolatingRule allows the open ports to all callers. A policy with only plaintextPorts does not isolate its pods.
func IsolatingRule(open []configv1.PlaintextPort) configv1.AccessPolicyRule {
	rule := configv1.AccessPolicyRule{Action: configv1.AccessAllow, From: []configv1.AccessSource{{Namespace: configv1.AnyNamespace}}}
	for _, p := range open {
		rule.Ports = append(rule.Ports, p.Port)
	}
	return rule
}
