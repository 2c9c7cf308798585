package join

import (
	"slices"

	corev1 "k8s.io/api/core/v1"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/backend"
	"aether.io/aether/internal/routing/backend/podindex"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/store"
)

// publishTopology publishes the zone and the addresses of a node. Agents need the zone to apply topology
// hints, and the addresses to capture node ports. They have no permission to read Nodes.
func (j *Join) publishTopology(c *incremental.Node, n key.Name) none {
	o, exists := store.Get[*corev1.Node](j.entries, c, n.Object(object.Node))
	if !exists {
		return none{}
	}
	if zone, ips := o.Labels[corev1.LabelTopologyZone], nodeIPs(o); zone != "" || len(ips) > 0 {
		j.publish(c, n.Name, &meshv1.Topology{Zone: zone, Ips: ips})
	}
	return none{}
}

// nodeIPs returns the internal and external addresses of a node, sorted.
func nodeIPs(node *corev1.Node) (ips []string) {
	for _, a := range node.Status.Addresses {
		ip, ok := podindex.ParseAddress(a.Address)
		if ok && (a.Type == corev1.NodeInternalIP || a.Type == corev1.NodeExternalIP) && backend.GuardKubernetes.Check(ip) == nil {
			ips = append(ips, ip.String())
		}
	}
	slices.Sort(ips)
	return slices.Compact(ips)
}
