package plan

import (
	"fmt"
	"net/netip"
	"slices"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/resource"
)

const clusterPodType = recordPrefix + "ClusterPod"

func (p *Planner) setClusterPod(name string, pod *meshv1.ClusterPod) error {
	ip, err := netip.ParseAddr(name)
	if pod != nil && (err != nil || ip.String() != pod.GetIp()) {
		return fmt.Errorf("IP %q: must be in canonical form, and equal the resource name", pod.GetIp())
	}
	p.dirty[unitOf(clusterPodUnit, name)] = true
	return nil
}

func (p *Planner) computeClusterPod(name string) output {
	ips := p.reachable([]string{name})
	if !p.listsCluster || p.received[Mesh][clusterPodType][name] == nil || len(ips) == 0 {
		return output{}
	}
	return output{destinations: map[Destination][]resource.Name{{ClusterPod, netip.AddrPortFrom(ips[0], 0)}: nil}}
}

// indexEndpoints records whether a Service, which may be nil, has a cluster IP and an endpoint that is no pod.
func (p *Planner) indexEndpoints(name string, s *meshv1.Service) {
	p.outsideChanged = p.outsideChanged || p.beyondPods[name]
	delete(p.beyondPods, name)
	if name == mesh.APIService || len(s.GetClusterIps()) == 0 {
		return
	}
	for _, port := range s.GetPorts() {
		if slices.ContainsFunc(port.GetEndpoints(), func(e *meshv1.Endpoint) bool { return e.GetPodName() == "" }) {
			p.beyondPods[name] = true
			p.outsideChanged = true
		}
	}
}

// TakeOutsideServicesChange reports whether the Registry scope may have changed OutsideServices since the last call.
func (p *Planner) TakeOutsideServicesChange() bool {
	changed := p.outsideChanged
	p.outsideChanged = false
	return changed
}

// OutsideServices returns the Service ports with outside endpoints. It omits those that the mesh captures.
func (p *Planner) OutsideServices() mesh.OutsideServices {
	if len(p.beyondPods) == 0 {
		return nil
	}
	found, nodes := mesh.OutsideServices{}, map[string]bool{}
	for _, node := range p.nodes {
		for _, ip := range node.GetIps() {
			nodes[ip] = true
		}
	}
	for name := range p.beyondPods {
		s := p.service(name)
		for _, port := range s.GetPorts() {
			if p.isCaptured(s) || p.parents[portKey{name, port.GetPort()}] > 0 {
				continue
			}
			for _, ip := range p.reachable(s.GetClusterIps()) {
				found[netip.AddrPortFrom(ip, uint16(port.GetPort()))] = outsideEndpoints(port, nodes)
			}
		}
	}
	return found
}

func outsideEndpoints(port *meshv1.Port, nodes map[string]bool) (list []netip.AddrPort) {
	for _, e := range port.GetEndpoints() {
		ip, err := netip.ParseAddr(e.GetIp())
		if err == nil && e.GetPodName() == "" && !nodes[e.GetIp()] {
			list = append(list, netip.AddrPortFrom(ip, uint16(e.GetPort())))
		}
	}
	return list
}

// BoundaryAddresses returns the exceptions that a policy can make to ClusterAddresses.
func (p *Planner) BoundaryAddresses() mesh.BoundaryAddresses {
	pods := map[netip.Addr]bool{}
	for name := range p.received[Mesh][clusterPodType] {
		ip, _ := netip.ParseAddr(name) // setClusterPod has checked it
		pods[ip] = true
	}
	return mesh.BoundaryAddresses{Pods: pods, Services: p.OutsideServices()}
}
