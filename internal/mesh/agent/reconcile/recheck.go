package reconcile

import (
	"cmp"
	"net/netip"
	"reflect"
	"slices"
	"sync"
	"time"

	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/mesh/sandbox"
	"aether.io/aether/internal/mesh/sockdiag"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/proxy/calllog"
)

// Envoy checks a request only when it starts. After a change of rules, it reports the requests that are still open,
// and the agent closes the connections of those that have lost access (ADR 0053).

const (
	// recheckPeriod covers several reports of each request, because Envoy drops entries under load.
	recheckPeriod = 6 * hcm.OpenCallInterval
	maxReplaced   = 8 // per pod
)

// replacedRules are earlier enforced rules, under which requests may still be open.
type replacedRules struct {
	Rules *mesh.Rules `json:"rules,omitempty"`
	Until time.Time   `json:"until,omitzero"` // when Envoy accepted newer rules; zero until then

	Audit         *mesh.Rules `json:"audit,omitempty"` // the last audited rules beside Rules
	AuditAccepted time.Time   `json:"auditAccepted,omitzero"`

	checked time.Time // when this process has rechecked those requests; zero until it starts to
}

// replaceRules starts a recheck if the enforced rules of a running pod change.
func (p *pod) replaceRules(old *mesh.Access, next mesh.Policies) {
	switch {
	case next.Rules == nil, p.worker == nil:
		p.Replaced = nil
	case !reflect.DeepEqual(old.Rules, next.Rules):
		p.Replaced = append(p.Replaced, replacedRules{Rules: old.Rules, Audit: old.Audit, AuditAccepted: p.AuditAccepted})
	}
	if !reflect.DeepEqual(old.Audit, next.Audit) {
		p.AuditAccepted = time.Time{}
	}
	if len(p.Replaced) > maxReplaced {
		p.Replaced = p.Replaced[1:]
		p.Replaced[0].Rules = nil // the oldest requests then count as never checked
	}
}

// recheck holds the inputs for checking the open requests of one pod.
type recheck struct {
	sandbox  sandbox.Sandbox
	rules    *mesh.Rules
	replaced []replacedRules
	failure  sync.Once // limits the log entries
}

func (r *Reconciler) finishRechecks(now time.Time) {
	for _, p := range r.pods {
		p.Replaced = slices.DeleteFunc(p.Replaced, func(old replacedRules) bool {
			return p.worker == nil || !old.checked.IsZero() && !now.Before(old.checked)
		})
	}
}

// publishRechecks returns when the next recheck finishes.
func (r *Reconciler) publishRechecks(now time.Time) time.Time {
	var next deadline
	byAddress := map[netip.Addr]*recheck{}
	for _, p := range r.pods {
		if p.Access != nil && p.Access.Audit != nil && p.AuditAccepted.IsZero() && r.hasAccess(p) {
			p.AuditAccepted = now
		}
		if len(p.Replaced) == 0 {
			continue
		}
		accepted := r.hasAccess(p)
		for i := range p.Replaced {
			old := &p.Replaced[i]
			if accepted && old.checked.IsZero() {
				old.Until = cmp.Or(old.Until, now)
				old.checked = now.Add(recheckPeriod)
			}
			next.add(old.checked)
		}
		c := &recheck{sandbox: p.sandbox, rules: cmp.Or(p.Access, &mesh.Access{}).Rules, replaced: slices.Clone(p.Replaced)}
		for _, ip := range p.sandbox.IPs {
			byAddress[ip] = c
		}
	}
	r.rechecks.Store(&byAddress)
	return next.at
}

// allows reports whether an open request may continue, whichever rules admitted it.
func (c *recheck) allows(e *calllog.Entry) bool {
	// Envoy's workers apply new rules shortly after it has accepted them, so a later request is checked too.
	return c.rules.StillAllows(e.Call, c.rules) && !slices.ContainsFunc(c.replaced, func(old replacedRules) bool {
		// Enforcing an audited policy must not end a request that has met its conditions.
		passedAudit := e.Audit == hcm.Allowed && !old.AuditAccepted.IsZero() && e.Start.After(old.AuditAccepted)
		if passedAudit && c.rules.StillAllows(e.Call, old.Audit) {
			return false
		}
		return (old.Until.IsZero() || e.Start.Before(old.Until)) && !c.rules.StillAllows(e.Call, old.Rules)
	})
}

// Recheck closes the connections of the open requests that the current rules may deny. It does not wait for a step.
func (r *Reconciler) Recheck(entries []calllog.Entry) {
	byAddress := r.rechecks.Load()
	if byAddress == nil {
		return
	}
	denied := map[*recheck][]netip.AddrPort{}
	for i := range entries {
		e := &entries[i]
		if c := (*byAddress)[e.Destination]; c != nil && e.Open && !e.Denied && !c.allows(e) {
			denied[c] = append(denied[c], e.Source)
		}
	}
	for c, callers := range denied {
		log := r.c.Log.With(logkey.Namespace, c.sandbox.Pod.Namespace, logkey.Pod, c.sandbox.Pod.Name)
		closed, err := c.close(callers)
		if closed > 0 {
			log.Info("closed the connections of open requests that have lost access", logkey.Count, closed)
		}
		if err != nil {
			c.failure.Do(func() {
				log.Error("cannot end open requests that have lost access, which needs a kernel with CONFIG_INET_DIAG_DESTROY; restart the pod", logkey.Error, err)
			})
		}
	}
}

// close aborts the connections that Envoy has accepted from the given addresses.
func (c *recheck) close(callers []netip.AddrPort) (closed int, err error) {
	sockets, err := sockdiag.List(c.sandbox.NetNS, c.sandbox.IPs)
	if err != nil {
		return 0, err
	}
	return sockdiag.Close(c.sandbox.NetNS, slices.DeleteFunc(sockets, func(s sockdiag.Socket) bool {
		return s.Listener == 0 || !slices.Contains(callers, s.Remote())
	}))
}
