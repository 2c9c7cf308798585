package reconcile

import (
	"slices"

	"aether.io/aether/internal/mesh/agent/podnet"
	"aether.io/aether/internal/mesh/capture"
)

// appliesPlaintext reports whether the pod's table opens exactly the plaintext ports of its policies.
func (p *pod) appliesPlaintext() bool {
	return p.worker != nil && slices.Equal(p.worker.Status().Plaintext, p.Plaintext)
}

// PodRefusals counts the plaintext connections that a strict pod has refused.
type PodRefusals struct {
	Namespace, Name, Identity, Sandbox string
	capture.Refusals
}

// Refusals reads the counters of the strict pods from the kernel. It is empty unless this agent owns the node.
func (r *Reconciler) Refusals() (list []PodRefusals) {
	pods := map[*podnet.Worker]PodRefusals{}
	r.mu.Lock()
	for _, p := range r.pods {
		if p.worker != nil {
			pods[p.worker] = PodRefusals{Namespace: p.Namespace, Name: p.Name, Identity: p.Identity, Sandbox: p.SandboxID}
		}
	}
	r.mu.Unlock()
	for worker, p := range pods {
		counts, strict := worker.Refusals()
		if strict {
			p.Refusals = counts
			list = append(list, p)
		}
	}
	return list
}
