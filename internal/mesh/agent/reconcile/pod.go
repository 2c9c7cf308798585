package reconcile

import (
	"cmp"
	"context"
	"errors"
	"net/netip"
	"slices"
	"sync"
	"time"

	meshv1 "aether.io/aether/api/mesh/v1"
	envoymesh "aether.io/aether/internal/envoy/mesh"
	"aether.io/aether/internal/mesh/agent/lifecycle"
	"aether.io/aether/internal/mesh/agent/podnet"
	"aether.io/aether/internal/mesh/agent/svidstore"
	"aether.io/aether/internal/mesh/sandbox"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/process/backoff"
	"aether.io/aether/internal/process/logkey"
)

// pod is a pod that has a Workload record or a sandbox.
type pod struct {
	progress
	uid     string
	known   time.Time       // when this process learned of the pod
	ips     []netip.Addr    // from the Workload record
	started int64           // from the Workload record
	sandbox sandbox.Sandbox // valid if worker is not nil
	worker  *podnet.Worker
	waiters []*addition // CNI ADD calls in progress

	searchAt    time.Time // when to look for the sandbox next
	searches    backoff.Backoff
	searchError string
	planError   string       // why the listeners cannot be planned
	admitted    *mesh.Access // the part of Access that fits the namespace's quota
	sent        sentAccess
	review      review
	audit       auditState
	egress      egressProgress
	portInUse   time.Time // since when the application keeps Envoy from listening; zero if it does not

	// The results of the last step.
	facts   lifecycle.Facts
	want    lifecycle.Want
	waiting string // the step that delays the pod's start
}

// progress is the part of a pod that is persisted. It includes the settings from the last Workload
// record, because a pod that is deleted or leaving needs them after the record is gone.
type progress struct {
	State      lifecycle.State `json:"state"`
	SandboxID  string          `json:"sandbox,omitempty"`
	Namespace  string          `json:"namespace"`
	Name       string          `json:"name"`
	Identity   string          `json:"identity,omitempty"`
	Strict     bool            `json:"strict,omitempty"`
	ProbePorts []uint16        `json:"probePorts,omitempty"`
	Access     *mesh.Access    `json:"access,omitempty"`
	Plaintext  mesh.Plaintext  `json:"plaintext,omitempty"`
	// NewerPolicies means that a controller of 0.2.0 cannot read what Access came from.
	NewerPolicies bool              `json:"newerPolicies,omitempty"`
	Egress        *envoymesh.Egress `json:"egress,omitempty"`
	// Prunable holds the Allow rules of Access that the CRD of 0.3.0 would widen.
	Prunable []mesh.Rule `json:"prunable,omitempty"`
	// EgressBoundary belongs to the enforced policies. Only the kernel applies it.
	EgressBoundary mesh.Boundary `json:"egressBoundary,omitzero"`
	// Replaced holds the earlier rules whose open requests have yet to be checked, oldest first.
	Replaced []replacedRules `json:"replaced,omitempty"`
	// AuditAccepted is when Envoy accepted the audited rules of Access; zero until then.
	AuditAccepted time.Time `json:"auditAccepted,omitzero"`
	// EgressListening means that Envoy has started the listeners for Egress in the sandbox.
	EgressListening bool `json:"egressListening,omitempty"`
	// EgressFailed means that it could not start them. The value stays until it has.
	EgressFailed bool `json:"egressFailed,omitempty"`
	// StaleIPs are the addresses of a deleted sandbox. The pod's status may still list them when they
	// already belong to another pod, which must not get this pod's identity.
	StaleIPs []netip.Addr `json:"staleIPs,omitempty"`
	// StaleSince is a time at which that sandbox no longer ran containers, in Unix seconds.
	StaleSince int64 `json:"staleSince,omitempty"`
}

// pod returns the pod with a UID, and creates it if necessary.
func (r *Reconciler) pod(uid string, now time.Time) *pod {
	if r.pods[uid] == nil {
		r.pods[uid] = &pod{uid: uid, known: now, progress: progress{State: lifecycle.Deleted(now)}, searches: backoff.Exact(minSearchDelay, maxSearchDelay)}
	}
	return r.pods[uid]
}

func (p *pod) update(w *meshv1.Workload) {
	p.Namespace, p.Name, p.Identity, p.ProbePorts = w.GetNamespace(), w.GetName(), cmp.Or(w.GetIdentity(), p.Identity), nil
	p.Strict, p.started = w.GetStrict(), w.GetStarted()
	for _, port := range w.GetProbePorts() {
		p.ProbePorts = append(p.ProbePorts, uint16(port))
	}
	var ips []netip.Addr
	for _, text := range w.GetIps() {
		if ip, err := netip.ParseAddr(text); err == nil {
			ips = append(ips, ip.Unmap())
		}
	}
	if !slices.Equal(ips, p.ips) {
		p.ips, p.searchAt = ips, time.Time{}
		p.searches.Reset()
	}
}

// addresses returns the sandbox's first address of each IP family, IPv4 first. second is invalid unless the
// sandbox has both.
func (p *pod) addresses() (ip, second netip.Addr) {
	var ipv4, ipv6 netip.Addr
	for _, a := range p.sandbox.IPs {
		if a.Is4() {
			ipv4 = cmp.Or(ipv4, a)
		} else if a.IsGlobalUnicast() {
			ipv6 = cmp.Or(ipv6, a)
		}
	}
	if !ipv4.IsValid() {
		return ipv6, netip.Addr{}
	}
	return ipv4, ipv6
}

// unpublishedIPs returns the sandbox's addresses, or none once the pod's status lists one of them.
func (p *pod) unpublishedIPs() mesh.SandboxIPs {
	if slices.ContainsFunc(p.sandbox.IPs, func(ip netip.Addr) bool { return slices.Contains(p.ips, ip) }) {
		return mesh.SandboxIPs{}
	}
	return mesh.NewSandboxIPs(p.sandbox.IPs...)
}

func (p *pod) svidRequest(m lifecycle.Membership) svidstore.Pod {
	return svidstore.Pod{UID: p.uid, Namespace: p.Namespace, Name: p.Name, Identity: p.Identity, Member: m == lifecycle.Member}
}

// attach gives a pod a sandbox, in place of any other. It also takes the sandbox from any other pod,
// which can have it only through a stale address.
func (r *Reconciler) attach(ctx context.Context, b sandbox.Sandbox, state lifecycle.State, now time.Time) *pod {
	p := r.pod(b.Pod.UID, now)
	for _, other := range r.pods {
		if other.worker != nil && (other == p || other.sandbox.NetNS == b.NetNS || other.SandboxID == b.ID) {
			r.detach(other, now)
		}
	}
	p.sandbox, p.SandboxID, p.State, p.StaleIPs, p.searchError = b, b.ID, state, nil, ""
	p.Namespace, p.Name = b.Pod.Namespace, b.Pod.Name
	worker := podnet.New(podnet.Config{
		Sandbox: b, Store: r.c.Sandboxes, Node: r.c.Pods, Slot: r.c.Plan.Slot, Gate: &r.role.gate, Wake: r.c.Wake.Send,
		Log: r.c.Log.With(logkey.Namespace, p.Namespace, logkey.Pod, p.Name), Direct: r.directAgent(p),
	})
	p.worker = worker
	r.tasks.Go(func() { worker.Run(ctx) })
	return p
}

// detach forgets a pod's sandbox. Its listeners are removed in the next call to planPods.
func (r *Reconciler) detach(p *pod, now time.Time) {
	if p.State.Phase != lifecycle.Left {
		p.StaleIPs, p.StaleSince = p.sandbox.IPs, now.Unix()
	}
	p.worker.Release()
	p.finish(errDeleted)
	p.worker, p.sandbox, p.SandboxID, p.State, p.planError = nil, sandbox.Sandbox{}, "", lifecycle.Deleted(now), ""
	p.EgressListening, p.EgressFailed = false, false
}

func (r *Reconciler) membership(p *pod) lifecycle.Membership {
	switch w := r.workloads[p.uid]; {
	case r.retirement != "" || p.foreignStack() != "":
		return lifecycle.Excluded
	case w != nil && w.GetExclusion() == "":
		return lifecycle.Member
	case w != nil, r.node.Revision > 0 && r.mesh.Revision > 0 && !r.isManaged(p.Namespace):
		return lifecycle.Excluded
	}
	return lifecycle.Unknown
}

// observe collects a pod's facts. cause explains why its current step has not finished, if that is known.
func (r *Reconciler) observe(p *pod, enrolled map[string]bool, now time.Time) (f lifecycle.Facts, cause string) {
	f = lifecycle.Facts{Membership: r.membership(p), Strict: p.Strict, Peer: enrolled[p.uid], Sandbox: p.SandboxID, SearchError: p.searchError}
	f.NamespaceChanging = slices.Contains(r.changing, p.Namespace)
	var conditionErr error
	if w := r.workloads[p.uid]; w != nil {
		if f.Membership == lifecycle.Excluded && w.GetExclusion() == "" {
			f.Withdrawal = r.withdrawal(p)
		}
		f.Running = len(p.ips) > 0 && !w.GetTerminating()
		f.Condition, conditionErr = r.c.Conditions.Current(w)
	}
	if p.worker == nil {
		return f, p.searchError
	}
	f.SandboxIPs = p.unpublishedIPs()
	f.Unlisted = slices.ContainsFunc(f.SandboxIPs.List(), func(ip netip.Addr) bool { return r.peers[ip.String()] != p.uid })
	svid, svidErr := r.c.SVIDs.Get(p.svidRequest(f.Membership))
	if failure, ok := errors.AsType[*svidstore.Failure](svidErr); ok {
		f.SVIDFailure = lifecycle.SVIDFailure(*failure)
	}
	status := p.worker.Status()
	f.SVID, f.Listening, f.Idle, f.Rules, f.RulesError = svid.ValidAt(now), status.Listening, status.Idle, r.rulesOf(status), status.Error
	f.Egress = r.observeEgress(p, status)
	switch {
	case (p.State.Phase == lifecycle.Pending || p.State.Phase == lifecycle.Blocked) && svidErr != nil:
		cause = svidErr.Error()
	case p.State.Phase == lifecycle.Starting:
		f.ListenerError = cmp.Or(p.planError, r.sender.Rejection(r.planner.PodNeeds(p.SandboxID)))
		cause = cmp.Or(f.ListenerError, r.stalled())
	case conditionErr != nil:
		cause = conditionErr.Error()
	}
	return f, cmp.Or(cause, status.Error)
}

// advancePods moves each pod one step through its lifecycle. It returns when the next timer is due.
func (r *Reconciler) advancePods(now time.Time) time.Time {
	var next deadline
	enrolled := make(map[string]bool, len(r.peers))
	for _, uid := range r.peers {
		enrolled[uid] = true
	}
	for uid, p := range r.pods {
		if p.worker != nil && (p.State.Phase == lifecycle.Left || p.worker.Status().Gone) {
			r.detach(p, now)
		}
		if p.worker == nil && r.workloads[uid] == nil && r.node.Revision > 0 {
			delete(r.pods, uid)
			continue
		}
		facts, cause := r.observe(p, enrolled, now)
		state, due := p.State.Next(facts, r.c.Timing, now)
		next.add(due)
		if state.Phase != p.State.Phase {
			r.logPhase(p, state.Phase)
			r.c.Wake.Send() // the next phase may be complete already
		}
		p.State, p.facts, p.want = state, facts, state.Want(facts, r.c.Timing, now)
		p.EgressListening = p.EgressListening && p.want.Listeners != lifecycle.NoListeners
		r.checkPorts(p, now)
		p.waiting = cmp.Or(state.Waiting(facts, r.c.Timing, now), r.awaitsAudit(p))
		if p.waiting != "" && cause != "" {
			p.waiting += ": " + cause
		}
	}
	return next.at
}

func (r *Reconciler) logPhase(p *pod, phase lifecycle.Phase) {
	log := r.c.Log.Debug
	if phase == lifecycle.Enrolled || phase == lifecycle.Blocked || phase == lifecycle.Unenrolling || phase == lifecycle.Left {
		log = r.c.Log.Info
	}
	log("pod state", logkey.Namespace, p.Namespace, logkey.Pod, p.Name, logkey.State, string(phase))
}

// configurePods passes the effects that the pods need to their workers and to the condition writer.
func (r *Reconciler) configurePods() {
	outsideServices := sync.OnceValue(r.planner.OutsideServices)
	for uid, p := range r.pods {
		if w := r.workloads[uid]; w != nil && r.isOwner() {
			r.c.Conditions.Set(w, p.want.Condition)
		}
		if p.worker == nil {
			continue
		}
		phase := p.State.Phase
		spec := podnet.Spec{
			Term: r.role.term, Phase: storedPhase(p.State), WhileRunning: !p.State.AtStart,
			Rules: p.want.Rules, ProbePorts: p.ProbePorts, Generation: r.captured.revision, Destinations: r.captured.destinations,
			Observed:       r.planner.IsObserved(p.Namespace),
			AwaitListeners: phase == lifecycle.Starting && r.loaded && r.sender.Accepted(r.planner.PodNeeds(p.SandboxID)),
			AwaitIdle:      phase == lifecycle.Draining,
			Egress:         r.egressSpec(p),
			Tapped:         p.audit.hasAccess() || r.planner.IsWatched(p.Namespace),
			Boundary:       p.boundaryRules(outsideServices),
		}
		if phase != lifecycle.Blocked { // the peers of a blocked pod fall back to plaintext, which must fail
			spec.Plaintext = p.Plaintext
		}
		if r.captured.revision == 0 && spec.Rules != nil && spec.Rules.Capture {
			spec.Rules = nil // the destinations are unknown, so keep those in the table
		}
		p.worker.Set(spec)
	}
}

func storedPhase(s lifecycle.State) sandbox.Phase {
	switch {
	case s.Phase == lifecycle.Enrolled:
		return sandbox.Enrolled
	case s.IsLeaving() || s.Phase == lifecycle.Left:
		return sandbox.Leaving
	}
	return sandbox.Joining
}
