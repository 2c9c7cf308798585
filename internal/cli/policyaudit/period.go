package policyaudit

import (
	"slices"
	"time"

	"aether.io/aether/internal/mesh/observe"
	"aether.io/aether/internal/model/object"
)

// Period is the time in which the calls of all audited pods were checked against the current policies, or stricter ones.
type Period struct {
	From  time.Time `json:"from"`
	Until time.Time `json:"until"`
	Cause string    `json:"cause"` // why it starts no earlier
}

func (p *Period) shorten(from time.Time, cause string) {
	if from.After(p.From) {
		p.From = from.UTC()
		p.Cause = cause
	}
}

// period returns the zero value if no agent could be read.
func (in Input) period(all policies) (p Period) {
	oldest, found := in.oldestAgent()
	if !found {
		return p
	}
	p.shorten(oldest.Record.Started, "the oldest agent started")
	p.shorten(in.cutoff(oldest), "--since")
	pods := slices.Clone(in.Pods)
	for _, a := range in.Agents {
		for _, phase := range a.Record.Phases {
			pods = append(pods, Pod{Namespace: phase.Namespace, Labels: parseLabels(phase.Labels)})
			if cause := in.whyUnchecked(phase, all); cause != "" {
				p.shorten(phase.Until, cause+" in namespace "+phase.Namespace)
			}
		}
	}
	for _, one := range all.audited() {
		if in.startsAudit(one, all, pods) {
			p.shorten(one.created, one.String()+" was created")
		}
	}
	p.Until = later(p.From, oldest.Record.Time).UTC()
	return p
}

// oldestAgent ignores the agents that could not be read.
func (in Input) oldestAgent() (oldest Agent, found bool) {
	for _, a := range in.Agents {
		if a.Err == nil && (!found || a.Record.Started.Before(oldest.Record.Started)) {
			oldest, found = a, true
		}
	}
	return oldest, found
}

// whyUnchecked returns "" if the current policies allow all calls that a phase has not recorded.
func (in Input) whyUnchecked(phase observe.Phase, all policies) string {
	sum := in.sum(phase.Namespace, all.selecting(phase.Namespace, parseLabels(phase.Labels)))
	switch {
	case len(phase.Labels) == 0 && !isAudited(sum) && in.audits(phase.Namespace, all):
		return "the earlier policies of some pods are unknown"
	case observe.CriteriaOf(sum).Covers(phase.Criteria):
		return ""
	case phase.Access == nil && sum.Audit != nil, phase.Egress == nil && sum.EgressAudit != nil:
		return "the audit of some pods started"
	}
	return "an edit may have narrowed the policies"
}

// startsAudit reports whether a policy may select pods that had no audit of its kind before it was created.
func (in Input) startsAudit(p policy, all policies, pods []Pod) bool {
	if p.kind == object.AccessPolicy && in.auditsByDefault(p.namespace) {
		return false
	}
	precedes := func(o policy) bool { return o.audited && o.kind == p.kind && o.created.Before(p.created) }
	selected := false
	for _, pod := range pods {
		if pod.Namespace != p.namespace || !p.Selects(pod.Labels) {
			continue
		}
		if !slices.ContainsFunc(all.selecting(pod.Namespace, pod.Labels), precedes) {
			return true
		}
		selected = true
	}
	return !selected
}

func (in Input) auditsByDefault(namespace string) bool { return isAudited(in.sum(namespace, nil)) }

// audits reports whether a namespace can have audited pods.
func (in Input) audits(namespace string, all policies) bool {
	return len(all.in(namespace).audited()) > 0 || in.auditsByDefault(namespace)
}
