package reconcile

import (
	"net/netip"
	"slices"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/mesh/capture"
	"aether.io/aether/internal/model/mesh"
)

// setBoundary takes the Boundary of a pod's enforced policies. A controller of 0.3.0 cannot lift the check of endpoints,
// which it does not know.
func (p *pod) setBoundary(w *meshv1.Workload, enforced *mesh.Egress) {
	if enforced == nil {
		p.EgressBoundary = mesh.Boundary{}
		return
	}
	p.EgressBoundary = enforced.Boundary.With(mesh.Boundary{CheckEndpoints: p.EgressBoundary.CheckEndpoints && !w.GetKnowsExtensions()})
}

func (r *Reconciler) checksEndpoints() bool {
	for _, p := range r.pods {
		if p.EgressBoundary.CheckEndpoints {
			return true
		}
	}
	return false
}

// boundaryRules returns the pod's exceptions to the cluster's addresses. It calls services only if they matter.
func (p *pod) boundaryRules(services func() mesh.OutsideServices) capture.Boundary {
	b := capture.Boundary{AllPods: p.EgressBoundary.AllPods}
	if !p.EgressBoundary.CheckEndpoints || !p.Egress.IsEnforced() {
		return b
	}
	policy := &mesh.Egress{Allow: p.Egress.Allow, Boundary: p.EgressBoundary}
	for address, endpoints := range services() {
		if policy.ExcludesService(endpoints) {
			b.OutsideServices = append(b.OutsideServices, address)
		}
	}
	slices.SortFunc(b.OutsideServices, netip.AddrPort.Compare)
	return b
}

// BoundaryAddresses returns the exceptions that a policy can make to ClusterAddresses.
func (r *Reconciler) BoundaryAddresses() mesh.BoundaryAddresses {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.planner.BoundaryAddresses()
}
