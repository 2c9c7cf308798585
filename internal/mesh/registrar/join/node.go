package join

import (
	corev1 "k8s.io/api/core/v1"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/store"
)

// publishTopology publishes the zone of a node. Its agent needs the zone to apply topology hints, and has
// no permission to read the Node.
func (j *Join) publishTopology(c *incremental.Node, n key.Name) none {
	if o, exists := store.Get[*corev1.Node](j.entries, c, n.Object(object.Node)); exists && o.Labels[corev1.LabelTopologyZone] != "" {
		j.publish(c, n.Name, &meshv1.Topology{Zone: o.Labels[corev1.LabelTopologyZone]})
	}
	return none{}
}
