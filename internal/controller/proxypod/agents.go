package proxypod

import (
	corev1 "k8s.io/api/core/v1"

	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/scope"
)

// AgentNodes returns the nodes on which a container of an agent pod runs. known is false without the mesh,
// and until the agent pods are listed.
func (w *Watch) AgentNodes() (nodes map[string]bool, known bool) {
	agents := w.pools[scope.Mesh()]
	if agents == nil || !agents.HasSynced() {
		return nil, false
	}
	nodes = map[string]bool{}
	for _, o := range agents.GetStore().List() {
		if p, is := o.(*corev1.Pod); is && !mesh.Started(p).IsZero() { // the phase stays Running after a reboot
			nodes[p.Spec.NodeName] = true
		}
	}
	return nodes, true
}
