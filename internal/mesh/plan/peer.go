package plan

import (
	"fmt"
	"net/netip"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/envoy"
	envoymesh "aether.io/aether/internal/envoy/mesh"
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
		if ip, err := netip.ParseAddr(name); err != nil || ip.String() != name || peer.GetIp() != name {
			return fmt.Errorf("IP %q: must be in canonical form, and equal the resource name", peer.GetIp())
		}
	}
	p.vacate(name)
	p.dirty[unitOf(peerUnit, name)] = true
	return nil
}

// hasPeer reports whether an enrolled pod has an address, and this node can capture it.
func (p *Planner) hasPeer(ip string) bool {
	return p.received[Registry][peerType][ip] != nil && len(p.reachable([]string{ip})) > 0
}

// computePeer returns the cluster of a pod IP, if the plan includes it. commitPeer adds the destination.
func (p *Planner) computePeer(ip string) (output, error) {
	preload := p.headless[ip] > 0 && p.isPreloaded(unitOf(peerUnit, ip))
	if !p.hasPeer(ip) || !p.includes(envoymesh.PodClusterName(ip), preload) {
		return output{}, nil
	}
	cluster, err := envoymesh.PodCluster(decodeValid[meshv1.Peer](p.received[Registry][peerType][ip]), preload, p.config.Buffers.Receive)
	return output{resources: []*resource.Resource{cluster}}, err
}

// commitPeer updates the PodIP destination of a recomputed peer, and adds the difference to c.
func (p *Planner) commitPeer(u unit, c *Change) {
	ip, err := netip.ParseAddr(u.name.Name)
	if err != nil || ip.String() != u.name.Name { // from a headless Service; no Peer has such a name
		return
	}
	hadCluster, existed := p.podIPs[ip]
	hasCluster, exists := len(p.resources.keys[u]) > 0, p.hasPeer(u.name.Name)
	if exists {
		p.podIPs[ip] = hasCluster
	} else {
		delete(p.podIPs, ip)
	}
	switch {
	case exists && !existed:
		c.Captured = append(c.Captured, podDestination(ip))
	case existed && !exists:
		c.Released = append(c.Released, podDestination(ip))
	case hasCluster != hadCluster:
		c.Updated = append(c.Updated, podDestination(ip))
	}
}

func podDestination(ip netip.Addr) Destination { return Destination{PodIP, netip.AddrPortFrom(ip, 0)} }

func (p *Planner) peerNeeds(ip netip.Addr) []resource.Name {
	if !p.podIPs[ip] {
		return nil
	}
	return []resource.Name{{TypeURL: envoy.ClusterType, Name: envoymesh.PodClusterName(ip.String())}}
}
