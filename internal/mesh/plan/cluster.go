package plan

import (
	"net/netip"

	meshv1 "aether.io/aether/api/mesh/v1"
)

// SetClusterAddresses sets whether the plan has the destinations of the kinds InCluster and ClusterPod. Only a node on which a pod has
// EgressPolicies needs them.
func (p *Planner) SetClusterAddresses(wanted bool) {
	if p.listsCluster == wanted {
		return
	}
	p.listsCluster = wanted
	for name := range p.services() {
		p.touchService(name)
	}
	for ip := range p.received[Mesh][clusterPodType] {
		p.dirty[unitOf(clusterPodUnit, ip)] = true
	}
	for node := range p.nodes {
		p.dirty[unitOf(topologyUnit, node)] = true
	}
}

// addServiceAddresses adds the cluster IPs and the pods of a Service. It omits other endpoints, because a Service in
// any namespace could otherwise exempt any outside address from the EgressPolicies of all pods.
func (p *Planner) addServiceAddresses(out output, s *meshv1.Service) {
	if !p.listsCluster {
		return
	}
	p.addClusterAddresses(out, s.GetClusterIps()...)
	for _, port := range s.GetPorts() {
		for _, e := range port.GetEndpoints() {
			if e.GetPodName() != "" {
				p.addClusterAddresses(out, e.GetIp())
			}
		}
	}
}

func (p *Planner) addClusterAddresses(out output, addresses ...string) {
	for _, ip := range p.reachable(addresses) {
		out.destinations[Destination{InCluster, netip.AddrPortFrom(ip, 0)}] = nil
	}
}
