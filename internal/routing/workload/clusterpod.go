package workload

import (
	"net/netip"

	corev1 "k8s.io/api/core/v1"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/routing/backend"
	"aether.io/aether/internal/routing/backend/podindex"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
)

// clusterPods holds the inputs of the ClusterPod records, which exist only while a policy needs them.
type clusterPods struct {
	policies incremental.Group[none, object.Key, none]     // those in managed namespaces with allowClusterPods
	wanted   *incremental.Collection[none, bool]           // spares the pods a recomputation for each further policy
	claims   incremental.Group[netip.Addr, key.Name, none] // several pods can list one address
}

func (p *clusterPods) isWanted(c *incremental.Node, _ none) bool {
	return p.policies.Len(c, none{}) > 0
}

// claim includes enrolled pods, so that they stay reachable while they join or leave the mesh.
func (p *clusterPods) claim(c *incremental.Node, n key.Name, pod *corev1.Pod) {
	if pod.Spec.HostNetwork || !p.wanted.Get(c, none{}) {
		return
	}
	for _, address := range pod.Status.PodIPs {
		ip, ok := podindex.ParseAddress(address.IP)
		if ok && backend.GuardKubernetes.Check(ip) == nil { // a pod's status can claim any address
			p.claims.Put(c, ip, n, none{})
		}
	}
}

func (r *Records) publishClusterPod(c *incremental.Node, ip netip.Addr) none {
	r.put(c, scope.Mesh(), ip.String(), &meshv1.ClusterPod{Ip: ip.String()})
	return none{}
}
