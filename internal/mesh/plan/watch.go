package plan

import (
	"net/netip"
	"slices"
)

// SetWatched sets the namespaces whose calls Envoy streams to the agent. It changes only Envoy's runtime.
func (p *Planner) SetWatched(namespaces []string) {
	p.watched = namespaces
	p.dirty[unit{kind: nodeUnit}] = true
}

// IsWatched reports whether SetWatched has listed a namespace.
func (p *Planner) IsWatched(namespace string) bool { return slices.Contains(p.watched, namespace) }

// ClusterAddresses returns the addresses of all Services, endpoints, enrolled pods and nodes with port 0, and the
// captured ports of load balancers. The list is unsorted, and has duplicates.
func (p *Planner) ClusterAddresses() (list []netip.AddrPort) {
	add := func(addresses ...string) {
		for _, text := range addresses {
			if ip, err := netip.ParseAddr(text); err == nil {
				list = append(list, netip.AddrPortFrom(ip, 0))
			}
		}
	}
	for name := range p.services() {
		s := p.service(name)
		add(s.GetClusterIps()...)
		for _, port := range s.GetPorts() {
			for _, e := range port.GetEndpoints() {
				if e.GetPodName() != "" {
					add(e.GetIp())
				}
			}
		}
	}
	for ip := range p.received[Registry][peerType] {
		add(ip)
	}
	for _, node := range p.nodes {
		add(node.GetIps()...)
	}
	for d := range p.destinations.current {
		if d.Kind == LoadBalancer {
			list = append(list, d.Address)
		}
	}
	return list
}
