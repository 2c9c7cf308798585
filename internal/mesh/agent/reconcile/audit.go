package reconcile

import (
	"reflect"

	"aether.io/aether/internal/mesh/agent/audit"
	"aether.io/aether/internal/model/mesh"
)

// auditState holds the fields of a watch.Target that come from the pod's records.
type auditState struct {
	policies *mesh.Policies
	resumed  bool
}

func (a auditState) hasAccess() bool { return a.policies != nil && a.policies.Audit != nil }
func (a auditState) hasEgress() bool { return a.policies != nil && a.policies.EgressAudit != nil }

func (p *pod) setAudit(next mesh.Policies) {
	a := &p.audit
	restored := a.policies == nil && p.worker != nil && len(p.waiters) == 0
	if !reflect.DeepEqual(a.policies, &next) {
		a.policies = &next
	}
	a.resumed = (a.resumed || restored) && (a.hasAccess() || a.hasEgress())
}

// audits reports whether the pod's traffic is checked against its current policies in audit mode, if it has any.
func (r *Reconciler) audits(p *pod) bool {
	if !p.audit.hasAccess() && !p.audit.hasEgress() {
		return true
	}
	return r.c.AuditProgress(p.SandboxID) == audit.Progress{Policies: p.audit.policies, Running: true}
}

// awaitsAudit delays the start of a pod until the audit would see its first connection. A failure does not delay it.
func (r *Reconciler) awaitsAudit(p *pod) string {
	if len(p.waiters) > 0 && p.audit.hasEgress() && r.isTarget(p) && r.c.AuditProgress(p.SandboxID).Policies != p.audit.policies {
		return "the audit of its EgressPolicies to start"
	}
	return ""
}
