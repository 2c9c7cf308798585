package reconcile

import (
	"context"
	"fmt"
	"net/netip"
	"reflect"
	"slices"
	"strings"
	"time"

	meshv1 "aether.io/aether/api/mesh/v1"
	envoymesh "aether.io/aether/internal/envoy/mesh"
	"aether.io/aether/internal/mesh/agent/lifecycle"
	"aether.io/aether/internal/mesh/agent/podnet"
	"aether.io/aether/internal/mesh/capture"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/process/logkey"
)

// Envoy keeps a replaced listener in memory for its drain time. A hostname with rotating addresses therefore
// updates the listeners of a pod only once per addressInterval, after a burst.
const addressInterval, addressBurst = time.Minute, 4

// egressProgress tracks the delivery of a pod's EgressPolicies to Envoy.
type egressProgress struct {
	audit    *mesh.Egress      // the policies in audit mode, which Envoy does not get
	resolved *envoymesh.Egress // the latest state whose names have all been looked up
	admitted *envoymesh.Egress // the part of it that fits the namespace's quota
	sent     *envoymesh.Egress // the admitted state in the update with serial
	serial   uint64
	// quotaFull is when the pod may again have a whole addressBurst of updates.
	quotaFull time.Time
}

// setEgress takes a pod's EgressPolicies from its record.
func (r *Reconciler) setEgress(p *pod, w *meshv1.Workload, next mesh.Policies) {
	log := r.c.Log.With(logkey.Namespace, p.Namespace, logkey.Pod, p.Name)
	p.egress.audit = next.EgressAudit
	lifts := p.Egress.IsEnforced() && next.Egress == nil && w.GetExclusion() == ""
	switch {
	case lifts && w.GetEgressUnavailable():
		log.Warn("the EgressPolicy CRD is not available, so the pod keeps its last known policies; install the CRD")
		return
	case lifts && !w.GetKnowsRules():
		log.Warn("the controller is too old for EgressPolicies, so the pod keeps its last known policies")
		return
	case lifts:
		log.Info("no EgressPolicy restricts the pod any more")
	}
	p.setBoundary(w, next.Egress)
	if e := p.Egress.Next(next.Egress); e != p.Egress {
		p.Egress = e
		p.notePooled()
	}
}

// observeEgress updates what is known about the egress listeners of a pod with a sandbox.
func (r *Reconciler) observeEgress(p *pod, status podnet.Status) lifecycle.Egress {
	if !p.Egress.IsEnforced() && (status.EgressIdle || !p.EgressListening) { // the listeners have no connection left
		p.Egress = nil
	}
	p.EgressListening = p.Egress != nil && (p.EgressListening || status.EgressListening)
	e := lifecycle.Egress{Enforced: p.Egress.IsEnforced(), Listening: p.EgressListening}
	if e.Enforced && !e.Listening {
		rejection := r.sender.Rejection(r.planner.EgressNeeds(p.SandboxID))
		e.Failed = rejection != "" || p.planError != "" || r.stalled() != "" || p.EgressFailed
		if strings.Contains(rejection, "Address already in use") {
			r.c.Warn(p.ref(), mesh.ReasonPortInUse, fmt.Sprintf("the pod listens on one of the ports %v, which Envoy needs for EgressPolicies; "+
				"an enforced policy denies all outside destinations until you move the application to another port", r.c.Plan.Slot.EgressPorts()))
		}
	}
	p.EgressFailed = e.Failed
	return e
}

// resolveEgress adds the addresses of their hostnames to the pods' policies. A change waits for its first lookups,
// so that it denies no connection to a name that it allows. It returns when a postponed change is due.
func (r *Reconciler) resolveEgress(ctx context.Context, now time.Time) time.Time {
	wanted, inUse := map[string][]netip.Addr{}, false
	for _, p := range r.pods {
		for _, name := range p.Egress.PolledNames() {
			if len(wanted[name]) == 0 {
				wanted[name] = p.Egress.Addresses[name]
			}
		}
		inUse = inUse || p.Egress != nil || p.facts.Rules != nil && p.facts.Rules.Egress != capture.EgressOpen
	}
	r.hostnames.Want(ctx, wanted)
	r.planner.SetClusterAddresses(inUse)
	var next deadline
	for _, p := range r.pods {
		next.add(r.addAddresses(p, now))
	}
	return next.at
}

func (r *Reconciler) addAddresses(p *pod, now time.Time) (again time.Time) {
	e := &p.egress
	if p.Egress == nil {
		e.resolved = nil
		return time.Time{}
	}
	p.expirePooled()
	addresses, complete := map[string][]netip.Addr{}, true
	for _, name := range p.Egress.PolledNames() {
		_, ready := r.hostnames.Addresses(name)
		complete = complete && ready
	}
	for _, name := range p.Egress.Names() {
		addresses[name], _ = r.hostnames.Addresses(name)
	}
	next := p.Egress.WithAddresses(addresses)
	if e.resolved == p.Egress && next != p.Egress { // only addresses have changed
		if due := e.quotaFull.Add(-(addressBurst - 1) * addressInterval); now.Before(due) {
			return due
		}
		e.quotaFull = now.Add(max(0, e.quotaFull.Sub(now)) + addressInterval)
	}
	// After a restart, Envoy must keep the listeners that it has.
	if p.Egress = next; complete || e.resolved == nil && p.EgressListening {
		e.resolved = next
	}
	return time.Time{}
}

// admitEgress fits the destinations of the pods into the free quota of their namespaces, and reduces it.
func (r *Reconciler) admitEgress(pods []*pod, free map[string]int) {
	for _, p := range pods {
		e := p.egress.resolved
		if e != nil && r.c.MaxGrants > 0 && p.want.Listeners != lifecycle.NoListeners {
			limited, size := e.Limit(free[p.Namespace])
			if free[p.Namespace] = max(0, free[p.Namespace]-size); e.IsEnforced() && len(limited.Allow) < len(e.Allow) {
				r.c.Warn(p.ref(), mesh.ReasonGrantsExceeded, fmt.Sprintf("the pod applies only %d of the %d destinations of its EgressPolicies, because the policies of the pods of namespace %s "+
					"on this node exceed the size of %d grants; use wildcards or CIDRs, or raise the Helm value mesh.agent.envoy.resources.limits.memory", len(limited.Allow), len(e.Allow), p.Namespace, r.c.MaxGrants))
			}
			e = limited
		}
		if !reflect.DeepEqual(e, p.egress.admitted) { // the planner compares pointers
			p.egress.admitted = e
		}
	}
}

// egressSpec returns what the pod's worker must do for its EgressPolicies.
func (r *Reconciler) egressSpec(p *pod) podnet.EgressSpec {
	if p.Egress == nil {
		return podnet.EgressSpec{Direct: r.directSpec(p)}
	}
	released := p.facts.Rules != nil && p.facts.Rules.Egress == capture.EgressOpen
	return podnet.EgressSpec{
		Direct: r.directSpec(p), Present: true, AwaitIdle: !p.Egress.IsEnforced() && released,
		AwaitListeners: !p.EgressListening && p.egress.admitted != nil && r.loaded && r.sender.Accepted(r.planner.PodNeeds(p.SandboxID)),
	}
}

// appliesEgress reports whether the pod's rules and Envoy apply exactly its EgressPolicies. Call it with [Reconciler.hasAccess].
func (r *Reconciler) appliesEgress(p *pod) bool {
	if !p.Egress.IsEnforced() {
		return p.egress.audit == nil || r.onlyObserves(p)
	}
	e := p.egress
	return p.facts.Rules != nil && p.facts.Rules.Egress == capture.EgressCaptured && e.resolved == p.Egress && e.admitted != nil &&
		slices.Equal(e.admitted.Allow, p.Egress.Allow) && e.sent == e.admitted && e.serial <= r.sender.Answered() && r.appliesDirect(p)
}
