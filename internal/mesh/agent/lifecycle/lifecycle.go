// Package lifecycle decides how a pod joins and leaves the mesh. It is a state machine without I/O or a
// clock: [State.Next] advances on observed [Facts], and [State.Want] returns the effects to bring about.
//
//	Absent ─► Pending ─► Starting ─► Capturing ─► Enrolled
//	                         ▲                        │
//	                         └── rejoin ──┐           ▼
//	                      Removing ◄─ Draining ◄─ Releasing ◄─ Lingering ◄─ Unenrolling
//
// A member whose SVID the issuer rejects is Blocked, and continues at Starting once it has one.
//
// Each phase waits until its effects are observed, so that traffic is never sent to a listener that does
// not exist, and a pod never refuses plaintext while its peers still send it.
package lifecycle

import (
	"cmp"
	"time"

	"aether.io/aether/internal/mesh/capture"
	"aether.io/aether/internal/model/mesh"
)

// Phase is a step of a pod's lifecycle. The values are persisted, and appear in metrics.
type Phase string

// The phases.
const (
	Absent      Phase = "Absent"      // no sandbox is known
	Pending     Phase = "Pending"     // waiting for the Workload record and the SVID
	Starting    Phase = "Starting"    // waiting for Envoy to listen in the pod
	Capturing   Phase = "Capturing"   // installing the rules
	Enrolled    Phase = "Enrolled"    // in the mesh
	Blocked     Phase = "Blocked"     // the issuer rejects the pod, so its mesh connections are refused
	Unenrolling Phase = "Unenrolling" // lifting strict mode, then removing the condition
	Lingering   Phase = "Lingering"   // still calling over mutual TLS, while other nodes catch up
	Releasing   Phase = "Releasing"   // emptying the capture sets
	Draining    Phase = "Draining"    // waiting for connections through Envoy to close
	Removing    Phase = "Removing"    // deleting the rules
	Left        Phase = "Left"        // the sandbox can be forgotten
)

// Phases lists the phases.
func Phases() []Phase {
	return []Phase{Absent, Pending, Starting, Capturing, Enrolled, Blocked, Unenrolling, Lingering, Releasing, Draining, Removing, Left}
}

// Timing holds the durations of the timed steps. Zero values are defaults.
type Timing struct {
	// Settle is how long other nodes get to act on a change that this node has seen. Default 5s.
	Settle time.Duration
	// SettleLimit replaces Settle while other pods of the namespace have yet to join or leave. Default 30s.
	SettleLimit time.Duration
	// Missing is how long a running pod may lack a network namespace before that is reported. A pod
	// that has just stopped looks the same until the kubelet updates its status. It is also how long
	// a Pending pod may lack an SVID from SPIRE, because a new entry can take 10s to arrive. It must
	// leave time to enroll the pod within cni.AddTimeout. Default 20s.
	Missing time.Duration
	// Listing is how long a new pod waits for the registrar to list its addresses. It then starts without
	// that, because the registrar may be down or of an earlier release. Default 3s.
	Listing time.Duration
	// Port is how long a pod that listens on one of Envoy's ports can delay a handover. Default 1m.
	Port time.Duration
}

// PortWait returns Port or its default.
func (t Timing) PortWait() time.Duration { return cmp.Or(t.Port, time.Minute) }

// settle returns how long a pod waits for its peers. Both durations count from the same moment, so further
// pods that join or leave cannot extend the wait. A withdrawn pod's agent cannot serve it for longer.
func (t Timing) settle(f Facts) time.Duration {
	if f.NamespaceChanging && f.Withdrawal == (Condition{}) {
		return cmp.Or(t.SettleLimit, 30*time.Second)
	}
	return cmp.Or(t.Settle, 5*time.Second)
}

func (t Timing) missing() time.Duration { return cmp.Or(t.Missing, 20*time.Second) }

func (t Timing) listing() time.Duration { return cmp.Or(t.Listing, 3*time.Second) }

// Membership is whether a pod belongs in the mesh.
type Membership uint8

// Values of Membership.
const (
	// Unknown means that the pod has no Workload record, and may be new or deleted. Nothing changes.
	Unknown Membership = iota
	Member
	Excluded
)

// Rules is the state of a pod's nftables table.
type Rules struct {
	Table   bool // the table exists
	Capture bool // the capture sets are filled
	Strict  bool // plaintext is refused
	Egress  capture.Egress
}

// Egress is the state of a pod's EgressPolicies.
type Egress struct {
	Enforced  bool // a policy that is not in audit mode selects the pod
	Listening bool // Envoy has accepted the listeners for them, and their sockets exist
	Failed    bool // Envoy is not running, or has rejected those listeners
}

// rule leaves a running pod alone while Envoy starts to listen, so that no allowed connection fails.
func (e Egress) rule() capture.Egress {
	switch {
	case e.Enforced && e.Listening:
		return capture.EgressCaptured
	case e.Enforced && e.Failed:
		return capture.EgressRefused
	}
	return capture.EgressOpen
}

// isReady reports whether the pod needs no further listeners.
func (e Egress) isReady() bool { return !e.Enforced || e.Listening }

// Condition is a pod's Meshed condition. The zero value means that it has none.
type Condition struct {
	Meshed  bool   `json:"meshed"`
	Reason  string `json:"reason"`
	Message string `json:"message,omitempty"`
	// SandboxIPs are written together with the condition.
	SandboxIPs mesh.SandboxIPs `json:"-"`
}

// isBlocked reports whether the condition was written for a Blocked pod.
func (c Condition) isBlocked() bool {
	return c.Reason == mesh.ReasonNoRegistrationEntry || c.Reason == mesh.ReasonUnexpectedSPIFFEID
}

// SVIDFailure is the reason why SPIRE gives a pod no SVID. The zero value means that none is known.
type SVIDFailure struct {
	Reason, Message string
	Rejected        bool // SPIRE has answered, and has no SVID for the pod
}

// Facts is the observed state of a pod.
type Facts struct {
	Membership  Membership
	Running     bool // the pod has an address and is not terminating
	Strict      bool // its namespace is strict
	Condition   Condition
	SVIDFailure SVIDFailure
	Egress      Egress
	// Withdrawal is the condition of a pod that belongs in the mesh, but that the agent has Excluded because
	// it cannot serve it. It is zero for any other pod.
	Withdrawal Condition
	// NamespaceChanging means that a running pod of the namespace, on any node, has yet to join or leave.
	NamespaceChanging bool
	// SandboxIPs are the sandbox's addresses until the pod's status lists them.
	SandboxIPs mesh.SandboxIPs
	// Unlisted means that the registrar does not list the pod at one of the SandboxIPs.
	Unlisted bool

	Sandbox       string // the sandbox's ID
	SearchError   string // why the pod's network namespace was not found
	SVID          bool   // a valid SVID is available
	Listening     bool   // Envoy has accepted all listeners, and their sockets exist
	ListenerError string // why Envoy rejected a listener
	Rules         *Rules // nil until they have been written in this process
	RulesError    string // why the last write failed
	Peer          bool   // the registrar lists the pod as enrolled
	Idle          bool   // no connection has used the listeners since draining began
}

// State is the progress of one pod.
type State struct {
	Phase Phase     `json:"phase"`
	Since time.Time `json:"since"` // when Phase began
	// AtStart means that the pod joins before its first container starts.
	AtStart bool `json:"atStart,omitempty"`
	// Inherited means that the pod started to leave under another agent. This agent's Envoy does not serve it.
	Inherited bool `json:"inherited,omitempty"`
	// Unannounced means that the sandbox was found by its address. The pod's condition may then describe an
	// earlier sandbox.
	Unannounced bool `json:"unannounced,omitempty"`
	// Settled means that peers use mutual TLS, so strict mode can apply.
	Settled bool `json:"settled,omitempty"`
	// Seen is when the wait of the current phase began: when an Enrolled pod became a Peer or, if it is
	// new, had its SandboxIPs stored; when an Absent pod was first missed; or when a Pending pod first had an SVIDFailure.
	Seen time.Time `json:"seen,omitzero"`
}

// Added returns the state of a sandbox that the CNI plugin has announced.
func Added(now time.Time) State {
	return State{Phase: Pending, Since: now, AtStart: true, Settled: true}
}

// Found returns the state of a running sandbox that an earlier agent has recorded.
func Found(now time.Time) State { return State{Phase: Pending, Since: now} }

// Inherited returns the state of a sandbox that another agent has recorded as leaving. Its table stays for
// the connections through that agent's Envoy.
func Inherited(now time.Time) State { return State{Phase: Releasing, Since: now, Inherited: true} }

// Discovered returns the state of a sandbox that started without the CNI plugin.
func Discovered(now time.Time) State { return State{Phase: Pending, Since: now, Unannounced: true} }

// Deleted returns the state of a pod without a sandbox.
func Deleted(now time.Time) State { return State{Phase: Absent, Since: now} }

// Resumed returns the state in which to continue when this process starts to write the pod's rules. meshed is
// from the pod's condition. Another process may have made an enrolled pod strict, so its wait ends.
func (s State) Resumed(meshed bool) State {
	listed := s.Phase == Enrolled && !s.Seen.IsZero()
	if listed || meshed && !s.IsLeaving() {
		s.Settled = true
	}
	return s
}

// Next returns the state after at most one transition, and the time at which it changes without new
// facts, if any. The caller must apply the new state's Want and observe again before it advances further.
func (s State) Next(f Facts, t Timing, now time.Time) (State, time.Time) {
	if s.Phase == Pending && f.Condition.isBlocked() { // an earlier agent made the pod refuse plaintext
		s.Settled = true
	}
	if next := s.transition(f, t, now); next != s.Phase {
		if s.Phase == Pending && f.Condition.Meshed && !s.AtStart { // an earlier agent enrolled the pod
			s.Settled, s.AtStart = true, f.Condition.Reason == ReasonEnrolled && !s.Unannounced
		}
		if next == Blocked { // the pod refuses plaintext already
			s.Settled = true
		}
		if f.Membership == Excluded {
			s.Settled, s.AtStart = false, false
		}
		s.Phase, s.Since, s.Seen = next, now, time.Time{}
		s.Inherited = s.Inherited && s.IsLeaving()
	}
	var due time.Time
	switch {
	case s.Phase == Lingering:
		due = s.Since.Add(t.settle(f))
	case s.Phase == Absent:
		s.Seen, due = timer(s.Seen, f.Membership == Member && f.Running, t.missing(), now)
	case s.Phase == Pending:
		s.Seen, due = timer(s.Seen, f.Membership == Member && f.SVIDFailure.Reason != "", t.missing(), now)
	case s.Phase == Enrolled && !s.Settled:
		s.Seen, due = timer(s.Seen, f.Peer, t.settle(f), now)
		s.Settled = !due.IsZero() && !now.Before(due)
	case s.Phase == Enrolled && s.AtStart:
		stored := !s.Seen.IsZero() || f.Condition == enrolledAtStart(f)
		s.Seen, due = timer(s.Seen, f.Unlisted && stored, t.listing(), now)
	}
	if !due.After(now) {
		due = time.Time{}
	}
	return s, due
}

// timer returns when a condition began to hold and when it will have held for d, or zeros if it does not hold.
func timer(since time.Time, holds bool, d time.Duration, now time.Time) (began, due time.Time) {
	if !holds {
		return time.Time{}, time.Time{}
	}
	if since.IsZero() {
		since = now
	}
	return since, since.Add(d)
}

func (s State) transition(f Facts, t Timing, now time.Time) Phase {
	switch {
	case s.Phase == Absent || s.Phase == Left:
		return s.Phase
	case (s.Phase == Removing || s.Inherited) && f.Membership == Member:
		return Pending
	case s.IsLeaving() && f.Membership == Member:
		return Starting // the pod keeps its listeners and SVID
	case s.IsLeaving():
		return s.leave(f, t, now)
	case f.Membership == Excluded && (s.Phase == Pending || s.Phase == Blocked):
		return Removing // Envoy has no listeners in the pod
	case f.Membership == Excluded && s.Phase == Starting && !f.Listening:
		return Releasing // nothing more may be sent to listeners that are missing
	case f.Membership == Excluded:
		return Unenrolling
	case f.Membership == Member && f.SVIDFailure.Rejected && (s.Phase != Pending || s.overdue(t, now)):
		return Blocked
	case f.Membership == Member:
		return s.join(f)
	}
	return s.Phase
}

// overdue reports whether an Absent or Pending pod has waited for longer than Timing.Missing.
func (s State) overdue(t Timing, now time.Time) bool {
	return !s.Seen.IsZero() && now.Sub(s.Seen) >= t.missing()
}

func (s State) join(f Facts) Phase {
	switch {
	case (s.Phase == Pending || s.Phase == Blocked) && f.SVID:
		return Starting
	case s.Phase == Starting && f.Listening && f.Egress.isReady():
		return Capturing
	case s.Phase == Capturing && s.rulesApplied(f):
		return Enrolled
	}
	return s.Phase
}

func (s State) leave(f Facts, t Timing, now time.Time) Phase {
	switch {
	case s.Phase == Unenrolling && s.rulesApplied(f) && f.Condition == f.Withdrawal && !f.Peer:
		return Lingering
	case s.Phase == Lingering && now.Sub(s.Since) >= t.settle(f):
		return Releasing
	case s.Phase == Releasing && s.rulesApplied(f):
		return Draining
	case s.Phase == Draining && (f.Idle || f.Withdrawal.Reason == ReasonUnsupportedNetwork): // its connections cannot close
		return Removing
	case s.Phase == Removing && f.Withdrawal.Reason == ReasonUnsupportedNetwork:
		return Removing // a forgotten sandbox would be found and enrolled again
	case s.Phase == Removing && s.rulesApplied(f):
		return Left
	}
	return s.Phase
}

// IsLeaving reports whether the pod is on its way out of the mesh.
func (s State) IsLeaving() bool {
	return s.Phase == Unenrolling || s.Phase == Lingering || s.Phase == Releasing || s.Phase == Draining || s.Phase == Removing
}
