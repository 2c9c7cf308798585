package check

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/slice"
)

// dnsPort is often allowed to any destination, but is meant for the cluster's DNS, which is never meshed.
const dnsPort = 53

// networkRule is an ingress or egress rule of a NetworkPolicy.
type networkRule struct {
	policy *networkingv1.NetworkPolicy
	field  string // "ingress" or "egress"
	index  int
	peers  []networkingv1.NetworkPolicyPeer
	ports  []networkingv1.NetworkPolicyPort
}

// meshPeers holds the labels of a namespace, and of its pods that use the mesh's port.
type meshPeers struct {
	namespace *corev1.Namespace
	pods      []labels.Set
}

// checkNetworkPolicies reports the rules that allow an application's port between meshed pods while no rule
// allows the mesh's port. It tests one pair of pods for each rule.
func checkNetworkPolicies(f *facts, v *verdict) {
	if !v.known(f.networkPolicies.err, f.managedPods.err) {
		return
	}
	pods, proxies, rules := map[string][]labels.Set{}, map[string][]labels.Set{}, map[string][]networkRule{}
	for _, p := range f.managedPods.value {
		pods[p.namespace] = append(pods[p.namespace], p.labels)
	}
	for _, p := range f.clientsOf(sharedProxyRole, dedicatedProxyRole) {
		proxies[p.Namespace] = append(proxies[p.Namespace], p.Labels)
	}
	for i, p := range f.networkPolicies.value {
		rules[p.Namespace] = append(rules[p.Namespace], networkRules(&f.networkPolicies.value[i])...)
	}
	peers := map[string][]meshPeers{}
	for i := range f.namespaces.value {
		n := &f.namespaces.value[i]
		peers["ingress"] = append(peers["ingress"], meshPeers{n, slices.Concat(pods[n.Name], proxies[n.Name])})
		peers["egress"] = append(peers["egress"], meshPeers{n, pods[n.Name]})
	}
	for _, n := range f.namespaces.value {
		open := slice.Filter(rules[n.Name], networkRule.allowsMeshPort)
		for _, r := range rules[n.Name] {
			if !r.allowsMeshPort() && r.allowsApplicationPort() && r.isIneffective(open, pods[n.Name], peers[r.field]) {
				v.warn("spec.%s[%d].ports omits TCP port %d, which carries all traffic to meshed pods", r.field, r.index, mesh.InboundPort).
					about("NetworkPolicy " + n.Name + "/" + r.policy.Name).fix("add that port, and limit the application's ports with an AccessPolicy (docs/operations/mesh.md)")
			}
		}
	}
	v.ok("found no NetworkPolicy that omits the mesh's port %d", mesh.InboundPort)
}

func networkRules(p *networkingv1.NetworkPolicy) (rules []networkRule) {
	if slices.Contains(p.Spec.PolicyTypes, networkingv1.PolicyTypeIngress) {
		for i, r := range p.Spec.Ingress {
			rules = append(rules, networkRule{p, "ingress", i, r.From, r.Ports})
		}
	}
	if slices.Contains(p.Spec.PolicyTypes, networkingv1.PolicyTypeEgress) {
		for i, r := range p.Spec.Egress {
			rules = append(rules, networkRule{p, "egress", i, r.To, r.Ports})
		}
	}
	return rules
}

func isTCP(p networkingv1.NetworkPolicyPort) bool {
	return p.Protocol == nil || *p.Protocol == corev1.ProtocolTCP
}

func (r networkRule) allowsMeshPort() bool {
	return len(r.ports) == 0 || slices.ContainsFunc(r.ports, func(p networkingv1.NetworkPolicyPort) bool {
		const port = int32(mesh.InboundPort)
		return isTCP(p) && (p.Port == nil || p.Port.IntVal == port || p.EndPort != nil && p.Port.IntVal < port && port <= *p.EndPort)
	})
}

func (r networkRule) allowsApplicationPort() bool {
	return slices.ContainsFunc(r.ports, func(p networkingv1.NetworkPolicyPort) bool {
		return isTCP(p) && (p.Port == nil || p.Port.IntVal != dnsPort)
	})
}

// isIneffective reports whether the rule applies to one of own and one of peers, and none of open applies to both.
func (r networkRule) isIneffective(open []networkRule, own []labels.Set, peers []meshPeers) bool {
	pod, selected := firstMatch(&r.policy.Spec.PodSelector, own)
	if !selected {
		return false
	}
	for _, candidates := range peers {
		if peer, found := r.firstPeer(candidates); found {
			return !slices.ContainsFunc(open, func(other networkRule) bool {
				_, selects := firstMatch(&other.policy.Spec.PodSelector, []labels.Set{pod})
				_, allows := other.firstPeer(meshPeers{candidates.namespace, []labels.Set{peer}})
				return other.field == r.field && selects && allows
			})
		}
	}
	return false
}

// firstPeer returns the first candidate that the rule allows. An IP block is taken to be outside the cluster.
func (r networkRule) firstPeer(candidates meshPeers) (labels.Set, bool) {
	if len(r.peers) == 0 {
		return firstMatch(nil, candidates.pods)
	}
	for _, peer := range r.peers {
		inNamespace := peer.IPBlock == nil && candidates.namespace.Name == r.policy.Namespace
		if peer.NamespaceSelector != nil {
			_, inNamespace = firstMatch(peer.NamespaceSelector, []labels.Set{candidates.namespace.Labels})
		}
		if !inNamespace {
			continue
		}
		if pod, found := firstMatch(peer.PodSelector, candidates.pods); found {
			return pod, true
		}
	}
	return nil, false
}

// firstMatch returns the first labels that a selector matches. A nil selector matches all.
func firstMatch(s *metav1.LabelSelector, all []labels.Set) (labels.Set, bool) {
	selector, err := metav1.LabelSelectorAsSelector(s)
	for _, set := range all {
		if s == nil || err == nil && selector.Matches(set) {
			return set, true
		}
	}
	return nil, false
}
