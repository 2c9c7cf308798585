package plan

import (
	"net/netip"

	meshv1 "aether.io/aether/api/mesh/v1"
	envoymesh "aether.io/aether/internal/envoy/mesh"
	"aether.io/aether/internal/model/resource"
)

// computeExternal returns a Service at its load balancer and its node ports. kube-proxy would deliver a pod's
// calls to them in plaintext. It also refuses them while there are no endpoints, so they are then not captured.
func (p *Planner) computeExternal(s *meshv1.Service) (output, error) {
	if !p.isCaptured(s) {
		return output{}, nil
	}
	out := output{destinations: map[Destination][]resource.Name{}}
	for _, port := range s.GetPorts() {
		m := p.servicePort(s, port)
		m.External = true
		for _, d := range p.externalDestinations(m) {
			tcp, err := p.tcpCluster(m, d.Address, false)
			if err != nil {
				return output{}, err
			}
			if out.resources = append(out.resources, tcp...); m.HasEndpoints(d.Address.Addr()) {
				out.destinations[d] = resource.NamesOf(tcp...)
			}
		}
	}
	return out, nil
}

func (p *Planner) externalDestinations(m envoymesh.ServicePort) (list []Destination) {
	for _, ip := range p.reachable(m.Service.GetLoadBalancerIps()) {
		list = append(list, Destination{LoadBalancer, netip.AddrPortFrom(ip, uint16(m.Port.GetPort()))})
	}
	if m.Port.GetNodePort() == 0 {
		return list
	}
	for _, ip := range m.ClusterIPs() {
		all := netip.IPv4Unspecified()
		if ip.Is6() {
			all = netip.IPv6Unspecified()
		}
		list = append(list, Destination{NodePort, netip.AddrPortFrom(all, uint16(m.Port.GetNodePort()))})
	}
	return list
}

// reachable returns the addresses that this node can capture.
func (p *Planner) reachable(addresses []string) (ips []netip.Addr) {
	for _, text := range addresses {
		if ip, err := netip.ParseAddr(text); err == nil && envoymesh.IsReachable(ip) && (ip.Is4() || !p.config.NoIPv6) {
			ips = append(ips, ip)
		}
	}
	return ips
}

// setTopology recomputes all Services if the local node's zone has changed.
func (p *Planner) setTopology(node string, t *meshv1.Topology) error {
	put(p.nodes, node, t)
	if t == nil {
		p.departures.removeNode(node)
	}
	p.outsideChanged = true
	p.dirty[unitOf(topologyUnit, node)] = true
	if node == p.config.Node && t.GetZone() != p.zone {
		p.zone = t.GetZone()
		for name := range p.services() {
			p.touchService(name)
		}
	}
	return nil
}

func (p *Planner) computeTopology(t *meshv1.Topology) output {
	out := output{destinations: map[Destination][]resource.Name{}}
	for _, ip := range p.reachable(t.GetIps()) {
		out.destinations[Destination{NodeIP, netip.AddrPortFrom(ip, 0)}] = nil
	}
	if p.listsCluster {
		p.addClusterAddresses(out, t.GetIps()...)
	}
	return out
}
