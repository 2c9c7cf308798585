package plan

import (
	"fmt"
	"net/netip"
	"slices"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/envoy"
	envoymesh "aether.io/aether/internal/envoy/mesh"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/resource"
)

func serviceName(s *meshv1.Service) string { return s.GetNamespace() + "/" + s.GetName() }

func (p *Planner) setService(name string, s *meshv1.Service) error {
	old := p.services[name]
	if s != nil {
		if serviceName(s) != name {
			return fmt.Errorf("the record describes Service %s", serviceName(s))
		}
		if err := envoymesh.CheckService(s); err != nil {
			return err
		}
		if p.inSpace[s.GetNamespace()] == nil {
			p.inSpace[s.GetNamespace()] = map[string]bool{}
		}
		p.inSpace[s.GetNamespace()][name] = true
	} else if delete(p.inSpace[old.GetNamespace()], name); len(p.inSpace[old.GetNamespace()]) == 0 {
		delete(p.inSpace, old.GetNamespace())
	}
	p.countHTTPPorts(s, 1)
	p.countHTTPPorts(old, -1)
	p.countHeadless(s, 1)
	p.countHeadless(old, -1)
	put(p.services, name, s)
	p.dirty[unitOf(serviceUnit, name)] = true
	return nil
}

// countHTTPPorts counts the ports of local pods that a Service declares as HTTP. Only a Service with a
// cluster IP in the pod's own namespace counts, so that nobody else can change a pod's protocol.
func (p *Planner) countHTTPPorts(s *meshv1.Service, n int) {
	for _, port := range s.GetPorts() {
		if !port.GetHttp() || len(s.GetClusterIps()) == 0 {
			continue
		}
		for _, e := range port.GetEndpoints() {
			if e.GetNode() == p.config.Node && e.GetPodNamespace() == s.GetNamespace() {
				p.countHTTPPort(podKey{e.GetPodNamespace(), e.GetPodName()}, e.GetPort(), n)
			}
		}
	}
}

// countHeadless counts the pod IPs that callers resolve through a headless Service. Envoy gets their clusters
// in advance, so that such calls do not depend on the agent.
func (p *Planner) countHeadless(s *meshv1.Service, n int) {
	for _, ip := range s.GetHeadlessIps() {
		if count(p.headless, ip, n) {
			p.dirty[unitOf(peerUnit, ip)] = true
		}
	}
}

// isCaptured reports whether pods capture all ports of a Service, and not only those with routes.
func (p *Planner) isCaptured(s *meshv1.Service) bool {
	return p.managed[s.GetNamespace()] && s.GetHasSelector() || slices.ContainsFunc(s.GetPorts(), func(port *meshv1.Port) bool {
		return len(port.GetRemoteEndpoints()) > 0 ||
			slices.ContainsFunc(port.GetEndpoints(), func(e *meshv1.Endpoint) bool { return e.GetIdentity() != "" })
	})
}

func (p *Planner) computeService(s *meshv1.Service) (output, error) {
	out := output{destinations: map[Destination][]resource.Name{}}
	captured := p.isCaptured(s)
	for _, port := range s.GetPorts() {
		m := envoymesh.ServicePort{Service: s, Port: port, Node: p.config.Node, Zone: p.zone, NoIPv6: p.config.NoIPv6}
		if err := p.addPort(&out, m, captured); err != nil {
			return output{}, err
		}
	}
	return out, nil
}

// addPort adds a Service port at each of its cluster IPs. They share one HTTP cluster.
func (p *Planner) addPort(out *output, m envoymesh.ServicePort, captured bool) error {
	key, ips := portKey{serviceName(m.Service), m.Port.GetPort()}, m.ClusterIPs()
	isHTTP := len(ips) > 0 && (captured && m.Port.GetHttp() || p.parents[key] > 0)
	var http []*resource.Resource
	if isHTTP || p.backends[key] > 0 || p.hadHTTPCluster(m.Service, m.Port) {
		var err error
		if http, err = m.HTTPCluster(); err != nil {
			return err
		}
		out.resources = append(out.resources, http...)
	}
	for _, ip := range ips {
		address := netip.AddrPortFrom(ip, uint16(m.Port.GetPort()))
		if http != nil {
			scope, err := m.DefaultScope(address)
			if err != nil {
				return err
			}
			if out.resources = append(out.resources, scope); isHTTP {
				out.destinations[Destination{HTTP, address}] = resource.NamesOf(append(slices.Clip(http), scope)...)
			}
		}
		if captured && !isHTTP {
			tcp, err := m.TCPCluster(address)
			if err != nil {
				return err
			}
			out.resources = append(out.resources, tcp...)
			out.destinations[Destination{TCP, address}] = resource.NamesOf(tcp...)
		}
	}
	return nil
}

// setTopology recomputes all Services if the local node's zone has changed.
func (p *Planner) setTopology(node string, t *meshv1.Topology) error {
	if node == p.config.Node && t.GetZone() != p.zone {
		p.zone = t.GetZone()
		for name := range p.services {
			p.dirty[unitOf(serviceUnit, name)] = true
		}
	}
	return nil
}

// hadHTTPCluster reports whether Envoy has the HTTP cluster of a port. Releasing a destination affects
// only new connections, so open ones would get errors if its cluster and scope were removed.
func (p *Planner) hadHTTPCluster(s *meshv1.Service, port *meshv1.Port) bool {
	name := resource.Name{TypeURL: envoy.ClusterType, Name: mesh.HTTPCluster(s.GetNamespace(), s.GetName(), port.GetPort())}
	return p.resources.current[name] != nil || p.inherited[name]
}

func (p *Planner) setPeer(name string, peer *meshv1.Peer) error {
	if peer != nil {
		if err := envoymesh.CheckPeer(peer); err != nil {
			return err
		}
	}
	if p.config.NoIPv6 && mesh.IsIPv6(peer.GetIp()) {
		peer = nil
	}
	put(p.peers, name, peer)
	p.dirty[unitOf(peerUnit, name)] = true
	return nil
}

func (p *Planner) computePeer(peer *meshv1.Peer) (output, error) {
	ip, err := netip.ParseAddr(peer.GetIp())
	if err != nil || !envoymesh.IsReachable(ip) {
		return output{}, err
	}
	cluster, err := envoymesh.PodCluster(peer, p.headless[peer.GetIp()] > 0)
	return output{
		resources:    []*resource.Resource{cluster},
		destinations: map[Destination][]resource.Name{{PodIP, netip.AddrPortFrom(ip, 0)}: resource.NamesOf(cluster)},
	}, err
}
