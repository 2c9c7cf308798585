package plan

import (
	"cmp"
	"net/netip"
	"slices"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/envoy"
	envoymesh "aether.io/aether/internal/envoy/mesh"
	"aether.io/aether/internal/model/clustername"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/resource"
)

// Envoy's memory for a cluster and for each of its endpoints, in bytes.
const clusterSize, endpointSize = 53_000, 5_600

// maxOversize is how many times the mesh may exceed Config.Preload before preloading stops. Most first calls then depend
// on the agent anyway, and a node is unlikely to call the Services that fit.
const maxOversize = 4

// demand selects the clusters that are in the plan if Config.Preload is set (ADR 0058).
type demand struct {
	// requested holds cluster names. It never shrinks, because Envoy requests each name only once.
	requested    map[string]bool
	sizes        map[unit]int64 // bytes for each Service or peer that has clusters to preload
	preloaded    map[unit]bool  // those whose clusters Envoy gets in advance
	total, spent int64          // the sum of all sizes, and of the preloaded ones
}

// resize sets the size of a unit. With 0, it removes the unit.
func (d *demand) resize(u unit, size int64) {
	growth := size - d.sizes[u]
	d.total += growth
	if d.preloaded[u] {
		d.spent += growth
	}
	if size > 0 {
		d.sizes[u] = size
		return
	}
	delete(d.sizes, u)
	delete(d.preloaded, u)
}

// Request makes the next Flush add clusters that Envoy has requested. A name may be unknown.
func (p *Planner) Request(clusters []resource.Name) {
	for _, name := range clusters {
		if p.demand.requested[name.Name] {
			continue
		}
		p.demand.requested[name.Name] = true
		address, ok := envoymesh.ClusterAddress(name.Name)
		if !ok {
			if cluster, isService := clustername.Parse(name.Name); isService {
				p.touchService(cluster.Namespace + "/" + cluster.Service)
			}
			continue
		}
		if address.Port() == 0 {
			p.dirty[unitOf(peerUnit, address.Addr().String())] = true
		}
		for _, kind := range []Kind{HTTP, TCP, LoadBalancer, NodePort} {
			for _, o := range p.destinations.offers[Destination{kind, address}] {
				p.dirty[o.unit] = true
			}
		}
	}
}

// isPreloaded reports whether Envoy gets the usual clusters of a Service or a peer in advance.
func (p *Planner) isPreloaded(u unit) bool { return p.config.Preload == 0 || p.demand.preloaded[u] }

// includes reports whether a cluster is in the plan.
func (p *Planner) includes(cluster string, preload bool) bool {
	return preload || p.config.Preload == 0 || p.demand.requested[cluster]
}

// preload admits changed Services and peers while they fit the budget. It never evicts one, because it does
// not know which are in use. Those that Envoy already has come first, so that a restart selects the same.
func (p *Planner) preload() {
	type candidate struct {
		unit
		size int64
		rank int
	}
	d := &p.demand
	var candidates []candidate
	for u := range p.dirty {
		size, held := p.preloadSize(u)
		d.resize(u, size)
		switch {
		case d.preloaded[u]:
		case size > 0 && held:
			candidates = append(candidates, candidate{u, size, 0})
		case size > 0:
			candidates = append(candidates, candidate{u, size, 1})
		}
	}
	slices.SortFunc(candidates, func(a, b candidate) int { return cmp.Or(cmp.Compare(a.rank, b.rank), a.compare(b.unit)) })
	worthwhile := d.total <= maxOversize*p.config.Preload
	for _, c := range candidates {
		if (worthwhile || c.rank == 0) && d.spent+c.size <= p.config.Preload {
			d.spent += c.size
			d.preloaded[c.unit] = true
		}
	}
}

// preloadSize returns the size of the clusters that a unit would preload, and whether Envoy has one of them.
func (p *Planner) preloadSize(u unit) (size int64, held bool) {
	if u.kind == peerUnit && p.headless[u.name.Name] > 0 && p.hasPeer(u.name.Name) {
		return clusterSize, p.demand.requested[envoymesh.PodClusterName(u.name.Name)]
	}
	if u.kind != serviceUnit {
		return 0, false
	}
	s := p.service(u.name.Name)
	if len(s.GetClusterIps()) == 0 || !p.isCaptured(s) && !p.demand.preloaded[u] {
		return 0, false
	}
	for _, port := range s.GetPorts() {
		size += clusterSize + endpointSize*int64(len(port.GetEndpoints())+len(port.GetRemoteEndpoints()))
		held = held || p.isRequested(s, port)
	}
	return size, held
}

func (p *Planner) isRequested(s *meshv1.Service, port *meshv1.Port) bool {
	return p.demand.requested[mesh.HTTPCluster(s.GetNamespace(), s.GetName(), port.GetPort())] ||
		slices.ContainsFunc(p.reachable(s.GetClusterIps()), func(ip netip.Addr) bool {
			return p.demand.requested[envoymesh.TCPClusterName(netip.AddrPortFrom(ip, uint16(port.GetPort())))]
		})
}

// tcpCluster returns the TCP cluster of a Service at an address with its endpoints, if the plan includes it.
func (p *Planner) tcpCluster(m envoymesh.ServicePort, address netip.AddrPort, preload bool) ([]*resource.Resource, error) {
	if !p.includes(envoymesh.TCPClusterName(address), preload) {
		return nil, nil
	}
	return m.TCPCluster(address, preload)
}

// hadScope reports whether Envoy has the route scope of a port at one of its addresses.
func (p *Planner) hadScope(m envoymesh.ServicePort) bool {
	return slices.ContainsFunc(m.ClusterIPs(), func(ip netip.Addr) bool {
		name := resource.Name{TypeURL: envoy.ScopedRouteType, Name: mesh.ScopeName(netip.AddrPortFrom(ip, uint16(m.Port.GetPort())))}
		return p.resources.current[name] != nil || p.inherited[name]
	})
}
