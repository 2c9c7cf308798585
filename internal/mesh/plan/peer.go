package plan

import (
	"net/netip"

	meshv1 "aether.io/aether/api/mesh/v1"
	envoymesh "aether.io/aether/internal/envoy/mesh"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/resource"
)

// countHeadless counts the pod IPs that callers resolve through a headless Service. Envoy gets their clusters
// in advance, so that such calls do not depend on the agent.
func (p *Planner) countHeadless(s *meshv1.Service, n int) {
	for _, ip := range s.GetHeadlessIps() {
		if count(p.headless, ip, n) {
			p.dirty[unitOf(peerUnit, ip)] = true
		}
	}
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
	d := Destination{PodIP, netip.AddrPortFrom(ip, 0)}
	preload := p.headless[peer.GetIp()] > 0 && p.isPreloaded(unitOf(peerUnit, peer.GetIp()))
	if !p.includes(envoymesh.PodClusterName(peer.GetIp()), preload) {
		return output{destinations: map[Destination][]resource.Name{d: nil}}, nil
	}
	cluster, err := envoymesh.PodCluster(peer, preload, p.config.ReceiveBuffer)
	return output{
		resources:    []*resource.Resource{cluster},
		destinations: map[Destination][]resource.Name{d: resource.NamesOf(cluster)},
	}, err
}
