package join

import (
	"net/netip"
	"slices"

	corev1 "k8s.io/api/core/v1"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/routing/incremental"
)

// Export is another cluster's part of a Service. Its endpoints must have been validated.
type Export struct {
	Cluster string
	*meshv1.Export
}

// SetRemote replaces the exports of the given Services, by namespace/name. Each list is sorted by
// cluster, and an empty one removes the exports. The next call to Apply returns the changed records.
func (j *Join) SetRemote(exports map[string][]Export) {
	for name, list := range exports {
		if len(list) == 0 {
			j.remote.Delete(name)
		} else {
			j.remote.Set(name, list)
		}
	}
}

// addRemote adds the endpoints of other clusters to the ports of a local Service. It omits an address
// that belongs to a local pod, a local endpoint or an earlier cluster. Other clusters contribute
// nothing else to a record, and never a Peer record.
func (j *Join) addRemote(c *incremental.Node, service *corev1.Service, record *meshv1.Service) {
	exports, _ := j.remote.Get(c, service.Namespace+"/"+service.Name)
	if len(exports) == 0 {
		return
	}
	ports, clusterOf := map[uint32]*meshv1.Port{}, map[string]string{} // clusterOf is by address
	for _, port := range record.GetPorts() {
		ports[port.GetPort()] = port
		for _, e := range port.GetEndpoints() {
			clusterOf[e.GetIp()] = j.config.ClusterName
		}
	}
	for _, export := range exports {
		for _, e := range export.GetEndpoints() {
			port := ports[e.GetPort()]
			ip, err := netip.ParseAddr(e.GetIp())
			if port == nil || err != nil || !hasFamily(service, ip) {
				continue
			}
			if owner, taken := clusterOf[e.GetIp()]; taken && owner != export.Cluster || j.pods.Owner(c, ip).Namespace != "" {
				if !slices.Contains(record.GetOverlappingClusters(), export.Cluster) {
					record.OverlappingClusters = append(record.OverlappingClusters, export.Cluster)
				}
				continue
			}
			clusterOf[e.GetIp()] = export.Cluster
			port.RemoteEndpoints = append(port.RemoteEndpoints, &meshv1.Endpoint{
				Ip: e.GetIp(), Port: e.GetTargetPort(), PodNamespace: service.Namespace, PodName: e.GetPodName(),
				Identity: e.GetIdentity(), Ready: e.GetReady(), Serving: e.GetReady(), Cluster: export.Cluster,
			})
		}
	}
}

// hasFamily reports whether a Service has the IP family of an address.
func hasFamily(service *corev1.Service, ip netip.Addr) bool {
	if ip.Is6() {
		return slices.Contains(service.Spec.IPFamilies, corev1.IPv6Protocol)
	}
	return len(service.Spec.IPFamilies) == 0 || slices.Contains(service.Spec.IPFamilies, corev1.IPv4Protocol)
}
