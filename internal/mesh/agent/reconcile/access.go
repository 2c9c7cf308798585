package reconcile

import (
	"cmp"
	"slices"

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

// setPolicies takes a pod's policies from its record. Call it after [pod.update].
func (r *Reconciler) setPolicies(p *pod, w *meshv1.Workload, next mesh.Policies) {
	old, log := cmp.Or(p.Access, &mesh.Access{}), r.c.Log.With(logkey.Namespace, p.Namespace, logkey.Pod, p.Name)
	switch {
	case old.Restricted && w.GetPoliciesUnavailable() && (next.Rules == nil || w.GetDefaultDeny()):
		log.Warn("the AccessPolicy CRD is not available, so the pod keeps its last known policies; install the CRD")
		next.Rules, next.Audit = old.Rules, old.Audit
		next.Plaintext = p.Plaintext
	case old.Restricted && !w.GetKnowsRules() && p.NewerPolicies && w.GetExclusion() == "":
		log.Warn("the controller is too old for the pod's policies, so the pod keeps its Deny rules and its default")
		next.Rules = withDenials(next.Rules, old.Rules)
	case len(p.Prunable) > 0 && !w.GetKnowsExtensions() && next.Rules != nil:
		log.Warn("the controller is too old for the conditions of some Allow rules, so those rules allow nothing")
		next.Rules = next.Rules.WithoutPruned(p.Prunable)
	case old.Restricted && next.Rules == nil:
		log.Info("no AccessPolicy applies to the pod any more")
	}
	p.replaceRules(old, next)
	if access := p.Access.Next(next.Rules, next.Audit); access != p.Access {
		p.Access, p.review = access, review{}
	}
	if w.GetKnowsRules() {
		p.NewerPolicies = w.GetRules() != nil || w.GetDefaultDeny()
	}
	if w.GetKnowsExtensions() || next.Rules == nil {
		p.Prunable = next.Rules.Prunable()
	}
	p.Plaintext = next.Plaintext
	p.Strict = p.Strict || p.Access.IsRestricted()
}

// markAccessSent records that the update with a serial includes the current access of all pods.
func (r *Reconciler) markAccessSent(serial uint64) {
	for _, p := range r.pods {
		if p.sent.access != p.admitted {
			p.sent = sentAccess{p.admitted, serial}
		}
		if e := &p.egress; e.sent != e.admitted {
			e.sent, e.serial = e.admitted, serial
		}
	}
}

// unenforced returns the records of the pods that do not yet apply exactly their policies. The agent reports
// them as pending, which delays the Applied condition of those policies.
func (r *Reconciler) unenforced() []resource.Name {
	var names []resource.Name
	for uid, w := range r.workloads {
		if p := r.pods[uid]; (w.GetAccess() != nil || w.GetAudit() != nil || w.GetEgress() != nil || w.GetEgressAudit() != nil) && p != nil && !r.enforces(p) {
			names = append(names, resource.Name{TypeURL: workloadType, Name: uid})
		}
	}
	return resource.SortNames(names)
}

func (r *Reconciler) enforces(p *pod) bool {
	if p.State.Phase == lifecycle.Absent {
		return !p.facts.Running // a running pod's sandbox has yet to be found
	}
	if !r.audits(p) {
		return false
	}
	hasRules := p.facts.Rules != nil && (p.facts.Rules.Strict || !p.Access.IsRestricted())
	return hasRules && p.appliesPlaintext() && r.hasAccess(p) && r.appliesEgress(p) && p.admitted.Size() == p.Access.Size() && (!p.hasNarrowed() || p.review.isCurrent())
}

// hasAccess reports whether Envoy has accepted the admitted access of a pod.
func (r *Reconciler) hasAccess(p *pod) bool {
	needs := append(slices.Clip(r.planner.PodNeeds(p.SandboxID)), resource.Name{TypeURL: envoy.RuntimeType, Name: envoy.RuntimeName})
	return p.planError == "" && p.sent.access == p.admitted && p.sent.serial <= r.sender.Answered() && r.sender.Accepted(needs)
}
