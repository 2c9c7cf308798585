package reconcile

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spiffe/go-spiffe/v2/spiffeid"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/mesh/agent/lifecycle"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/process/logkey"
)

// sentAccess is a pod's access, and the update that carries it to Envoy.
type sentAccess struct {
	access *mesh.Access
	serial uint64
}

func checkAccess(a *meshv1.Access) error {
	if n := len(a.GetGrants()); n > mesh.MaxGrants {
		return fmt.Errorf("access: %d grants exceed the limit of %d", n, mesh.MaxGrants)
	}
	for i, g := range a.GetGrants() {
		if _, err := spiffeid.FromString(strings.TrimSuffix(g.GetPrincipal(), "/")); err != nil {
			return fmt.Errorf("access.grants[%d].principal: %w", i, err)
		}
		if g.GetPort() > 65535 {
			return fmt.Errorf("access.grants[%d].port: %d is above 65535", i, g.GetPort())
		}
	}
	return nil
}

// setAccess takes a pod's access from its record. Call it after [pod.update].
func (r *Reconciler) setAccess(p *pod, w *meshv1.Workload) {
	restricted, log := w.GetAccess() != nil, r.c.Log.With(logkey.Namespace, p.Namespace, logkey.Pod, p.Name)
	switch lifted := p.Access.IsRestricted() && !restricted; {
	case lifted && w.GetPoliciesUnavailable():
		log.Warn("the AccessPolicy CRD is not available, so the pod keeps its last known policies; install the CRD")
		p.Strict = true
		return
	case lifted:
		log.Info("no AccessPolicy applies to the pod any more")
	}
	var grants []mesh.Grant
	for _, g := range w.GetAccess().GetGrants() {
		grants = append(grants, mesh.Grant{Principal: g.GetPrincipal(), Port: g.GetPort()})
	}
	slices.SortFunc(grants, mesh.Grant.Compare)
	p.Access, p.Strict = p.Access.Next(restricted, slices.Compact(grants)), p.Strict || restricted
}

// markAccessSent records that the update with a serial includes the current access of all pods.
func (r *Reconciler) markAccessSent(serial uint64) {
	for _, p := range r.pods {
		if p.sent.access != p.admitted {
			p.sent = sentAccess{p.admitted, serial}
		}
	}
}

// unenforced returns the records of the restricted pods that do not yet enforce exactly their policies.
// The agent reports them as pending, which delays the Applied condition of those policies.
func (r *Reconciler) unenforced() []resource.Name {
	var names []resource.Name
	for uid, w := range r.workloads {
		if p := r.pods[uid]; w.GetAccess() != nil && p != nil && !r.enforces(p) {
			names = append(names, resource.Name{TypeURL: workloadType, Name: uid})
		}
	}
	return resource.SortNames(names)
}

func (r *Reconciler) enforces(p *pod) bool {
	if p.State.Phase == lifecycle.Absent {
		return !p.facts.Running // a running pod's sandbox has yet to be found
	}
	needs := append(slices.Clip(r.planner.PodNeeds(p.SandboxID)), resource.Name{TypeURL: envoy.RuntimeType, Name: envoy.RuntimeName})
	refusesPlaintext := p.facts.Rules != nil && p.facts.Rules.Strict
	complete := p.sent.access == p.admitted && len(p.admitted.Grants) == len(p.Access.Grants)
	return refusesPlaintext && p.planError == "" && complete && p.sent.serial <= r.sender.Answered() && r.sender.Accepted(needs)
}
