package reconcile

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"aether.io/aether/internal/mesh/agent/handover"
	"aether.io/aether/internal/mesh/agent/lifecycle"
	"aether.io/aether/internal/mesh/agent/podnet"
	"aether.io/aether/internal/mesh/netns"
	"aether.io/aether/internal/mesh/sandbox"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/process/run"
)

const (
	// followInterval is the time between reads of the sandbox files while another agent owns the node.
	followInterval = 250 * time.Millisecond
	// leaveTime is how long a leaving pod can delay a handover to use mutual TLS. A successor cannot get its SVID.
	leaveTime = 15 * time.Second
)

// ownership is the Reconciler's role. While another agent owns the node, the pods go through the same
// lifecycle, so that Envoy stays current and can take over. Nothing is written to the node then.
type ownership struct {
	gate     podnet.Gate
	granted  bool   // the agent holds the node's lock
	term     uint64 // identifies the current period of ownership; 0 until the step after the grant
	terms    uint64 // the last term
	followAt time.Time
	filesErr run.LastError
}

// SetOwner allows or forbids writes to the node and to the pods' conditions. After a call with false has
// returned, no write to the node is in progress.
func (r *Reconciler) SetOwner(owner bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.role.granted, r.role.term, r.role.followAt = owner, 0, time.Time{}
	r.role.gate.Set(0)
	for uid := range r.workloads {
		r.c.Conditions.Forget(uid)
	}
	r.c.Wake.Send()
}

func (r *Reconciler) isOwner() bool { return r.role.term != 0 }

// follow copies the owner's sandboxes, and does so a last time before a term starts. It returns when the
// next copy is due.
func (r *Reconciler) follow(ctx context.Context, now time.Time) time.Time {
	o := &r.role
	if r.isOwner() {
		return time.Time{}
	}
	if now.Before(o.followAt) {
		return o.followAt
	}
	o.followAt = now.Add(followInterval)
	files, corrupt, err := r.c.Sandboxes.List()
	if o.filesErr.Changed(err) && err != nil {
		r.c.Log.Error("cannot read the sandbox files; retrying", logkey.Error, err)
	}
	if err != nil {
		return o.followAt
	}
	stale := r.mirror(ctx, files, now)
	if !o.granted {
		return o.followAt
	}
	for _, bad := range corrupt { // the pod is found again by its address
		r.c.Log.Warn("discarded a damaged sandbox file", logkey.Path, bad.Path, logkey.Error, bad.Err)
		stale = append(stale, bad.ID)
	}
	for _, id := range stale {
		if err := r.c.Sandboxes.Delete(id); err != nil {
			r.c.Log.Warn("cannot delete the file of a deleted sandbox", logkey.Error, err)
		}
	}
	for uid, p := range r.pods {
		p.State = p.State.Resumed(r.workloads[uid].GetEnrollment().GetMeshed())
	}
	o.terms++
	o.term = o.terms
	o.gate.Set(o.term)
	return time.Time{}
}

// mirror attaches and detaches sandboxes to match the files. It returns the IDs of the files that describe
// a deleted or replaced sandbox.
func (r *Reconciler) mirror(ctx context.Context, files []sandbox.Sandbox, now time.Time) (stale []string) {
	present := make(map[string]bool, len(files))
	for _, b := range files {
		present[b.ID] = true
	}
	for _, p := range r.pods {
		if p.worker == nil || present[p.SandboxID] {
			continue
		}
		if p.State.IsLeaving() || r.membership(p) == lifecycle.Excluded {
			p.State.Phase = lifecycle.Left // the pod keeps its addresses, and may rejoin
		}
		r.detach(p, now)
	}
	for _, b := range files {
		switch p := r.pods[b.Pod.UID]; {
		case p != nil && p.SandboxID == b.ID:
		case p != nil && p.worker != nil, errors.Is(b.NetNS.Verify(), netns.ErrGone):
			stale = append(stale, b.ID)
		default:
			r.attach(ctx, b, recordedState(b, now), now)
		}
	}
	return stale
}

// recordedState returns the state in which to continue a sandbox that another agent has recorded.
func recordedState(b sandbox.Sandbox, now time.Time) lifecycle.State {
	switch {
	case b.Phase == sandbox.Leaving:
		return lifecycle.Inherited(now)
	case b.EnrolledWhileRunning:
		return lifecycle.Found(now)
	}
	return lifecycle.Added(now)
}

// Down returns why Envoy cannot serve at all, or nil.
func (r *Reconciler) Down() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.down()
}

func (r *Reconciler) down() error {
	if why := r.stalled(); why != "" {
		return errors.New(why)
	}
	if !r.loaded {
		return errors.New("the configuration has not reached Envoy")
	}
	return nil
}

// Handover returns the Reconciler's part of the facts that decide which agent owns the node.
func (r *Reconciler) Handover(owner bool) handover.Facts {
	r.mu.Lock()
	defer r.mu.Unlock()
	f := handover.Facts{Down: r.down()}
	if f.Down == nil && owner && !r.isOwner() {
		f.Unserved = errors.New("the sandbox files have not been read")
	}
	var first *pod // a stable choice keeps the message unchanged
	now := time.Now()
	for _, p := range r.pods {
		f.Enrolled = f.Enrolled || p.worker != nil && p.facts.Membership != lifecycle.Excluded && !p.State.IsLeaving()
		f.Occupied = f.Occupied || p.worker != nil || r.isUnreported(p)
		if !r.serves(p, now) && (first == nil || p.uid < first.uid) {
			first = p
		}
	}
	switch {
	case first != nil && first.State.IsLeaving():
		f.Unserved = fmt.Errorf("pod %s/%s is leaving the mesh", first.Namespace, first.Name)
	case first != nil:
		f.Unserved = fmt.Errorf("pod %s/%s is in state %s, waiting for %s", first.Namespace, first.Name, first.State.Phase, first.waiting)
	}
	return f
}

// serves reports whether a pod needs no other agent's Envoy for new connections.
func (r *Reconciler) serves(p *pod, now time.Time) bool {
	switch {
	case p.State.Inherited:
		return now.Sub(p.sandbox.Since) >= leaveTime
	case p.facts.Membership != lifecycle.Member || !p.facts.Condition.Meshed:
		return true
	case p.worker == nil:
		return !p.facts.Running
	case !p.portInUse.IsZero(): // one pod must not stop the upgrade of all nodes
		return now.Sub(p.portInUse) >= r.c.Timing.PortWait()
	}
	return p.State.Phase == lifecycle.Enrolled && r.sender.Accepted(r.planner.PodNeeds(p.SandboxID)) && r.rulesOf(p.worker.Status()) != nil
}

// checkPorts notices an enrolled pod whose application has taken a port of this agent's Envoy. Any other
// rejection may be a fault of this agent's version, and keeps the node with the previous agent.
func (r *Reconciler) checkPorts(p *pod, now time.Time) {
	switch {
	case p.State.Phase != lifecycle.Starting || !p.facts.Condition.Meshed:
		p.portInUse = time.Time{}
	case strings.Contains(p.facts.ListenerError, "Address already in use"):
		p.portInUse = cmp.Or(p.portInUse, now)
		r.c.Warn(p.ref(), mesh.ReasonPortInUse, fmt.Sprintf("the pod listens on one of the ports %v, which the node's new Envoy needs; "+
			"its mesh connections fail once the previous Envoy has stopped; move the application to another port", r.c.Plan.Slot.Ports()))
	}
}

// rulesOf returns the rules that a worker reports, unless the owner has yet to write them in this term.
func (r *Reconciler) rulesOf(s podnet.Status) *lifecycle.Rules {
	if r.isOwner() && s.Term != r.role.term {
		return nil
	}
	return s.Rules
}
