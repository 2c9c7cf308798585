package lifecycle

import (
	"cmp"
	"time"

	"aether.io/aether/internal/model/mesh"
)

// Reasons of the Meshed condition.
const (
	ReasonEnrolled             = mesh.ReasonEnrolled
	ReasonEnrolledWhileRunning = mesh.ReasonEnrolledWhileRunning
	ReasonStrictPending        = mesh.ReasonStrictPending
	ReasonNamespaceNotFound    = "NetworkNamespaceNotFound"
	ReasonListenerRejected     = "ListenerRejected"
	ReasonCaptureFailed        = "CaptureFailed"
	ReasonUnsupportedNetwork   = "UnsupportedNetworkStack"
	ReasonAgentRemoved         = mesh.ReasonAgentRemoved
)

// Listeners selects a pod's Envoy listeners.
type Listeners uint8

// Values of Listeners.
const (
	NoListeners Listeners = iota
	AllListeners
	WithoutHTTP // all but the outbound HTTP listener, whose removal closes connections between requests
)

// Want lists the effects that a pod needs.
type Want struct {
	SVID      bool
	Listeners Listeners
	Rules     *Rules     // nil leaves them as they are
	Condition *Condition // nil leaves it as it is
}

// Want returns the effects of a state.
func (s State) Want(f Facts, t Timing, now time.Time) Want {
	w := Want{Rules: s.rules(f), Condition: s.condition(f, t, now)}
	if s.Inherited {
		return w
	}
	switch s.Phase {
	case Starting, Capturing, Enrolled, Unenrolling, Lingering, Releasing:
		w.SVID, w.Listeners = true, AllListeners
	case Draining:
		w.SVID, w.Listeners = true, WithoutHTTP
	case Pending, Blocked:
		w.SVID = f.Membership == Member
	case Absent, Removing, Left:
	}
	return w
}

// rules returns nil until Envoy listens, so that a new agent keeps the rules of its predecessor.
func (s State) rules(f Facts) *Rules {
	switch s.Phase {
	case Capturing, Enrolled:
		return &Rules{Table: true, Capture: true, Strict: f.Strict && s.Settled, Egress: f.Egress.rule()}
	case Blocked:
		// Captured connections find no listener. Peers fall back to plaintext, which must fail in any namespace.
		return &Rules{Table: true, Capture: true, Strict: true, Egress: Egress{Enforced: f.Egress.Enforced, Failed: true}.rule()}
	case Unenrolling, Lingering:
		return &Rules{Table: true, Capture: true, Egress: f.Egress.rule()}
	case Releasing, Draining:
		return &Rules{Table: true} // open connections hang without the table's address translation
	case Removing:
		return &Rules{}
	case Absent, Pending, Starting, Left:
	}
	return nil
}

func (s State) rulesApplied(f Facts) bool {
	want := s.rules(f)
	return want != nil && f.Rules != nil && *want == *f.Rules
}

func (s State) condition(f Facts, t Timing, now time.Time) *Condition {
	switch {
	case f.Membership == Unknown:
		return nil
	case s.Phase == Unenrolling && !s.rulesApplied(f):
		return nil // peers would switch to plaintext, which the pod still refuses
	case f.Membership == Excluded:
		return &f.Withdrawal
	case s.Phase == Enrolled && s.AtStart:
		return new(enrolledAtStart(f))
	case s.Phase == Enrolled && s.isStrictPending(f):
		return new(strictPending(f.Sandbox))
	case s.Phase == Enrolled:
		return new(enrolledWhileRunning(f.Sandbox))
	case s.Phase == Absent && s.overdue(t, now):
		return &Condition{Reason: ReasonNamespaceNotFound, Message: "The agent cannot find the pod's network namespace. Restart the pod, or check the agent's --netns-dir: " +
			clip(cmp.Or(f.SearchError, "the pod's sandbox was deleted"))}
	case s.Phase == Blocked && s.rulesApplied(f) && f.SVIDFailure.Rejected:
		return &Condition{Reason: f.SVIDFailure.Reason, Message: "The pod cannot start, call meshed pods or be called: " + clip(f.SVIDFailure.Message)}
	case f.Condition.Meshed && s.Unannounced && !f.Condition.names(f.Sandbox): // it describes an earlier sandbox
		return &Condition{Meshed: true, Reason: mesh.ReasonUnconfirmed, Message: "The pod restarted without the CNI plugin. " +
			"Strict mode and AccessPolicies do NOT protect it until the agent has enrolled it. If this lasts, check the node's agent pod."}
	case f.Condition.SandboxIPs != (mesh.SandboxIPs{}) && f.Condition.SandboxIPs != f.SandboxIPs: // another pod may get them
		return &Condition{Meshed: f.Condition.Meshed, Reason: f.Condition.Reason, Message: f.Condition.Message}
	case f.Condition.Meshed:
		return nil // peers must not fall back to plaintext because of a failure
	case s.Phase == Pending && s.overdue(t, now) && f.SVIDFailure.Reason != "" && !f.SVIDFailure.Rejected:
		return &Condition{Reason: f.SVIDFailure.Reason, Message: "The pod waits for its SVID: " + clip(f.SVIDFailure.Message)}
	case s.Phase == Starting && f.ListenerError != "":
		return &Condition{Reason: ReasonListenerRejected, Message: "Envoy cannot listen in the pod. Check that the pod does not listen on a port from 18001 to 18028: " + clip(f.ListenerError)}
	case s.Phase == Capturing && f.RulesError != "":
		return &Condition{Reason: ReasonCaptureFailed, Message: "The agent cannot write the pod's nftables rules: " + clip(f.RulesError)}
	}
	return nil
}

func enrolledAtStart(f Facts) Condition {
	return Condition{Meshed: true, Reason: ReasonEnrolled, SandboxIPs: f.SandboxIPs}
}

// enrolledWhileRunning names the sandbox, because the controller records an Event only if the condition changes.
func enrolledWhileRunning(sandbox string) Condition {
	return Condition{Meshed: true, Reason: ReasonEnrolledWhileRunning, Message: "Connections that were open before the enrollment of sandbox " + sandbox + " stay outside the mesh."}
}

func strictPending(sandbox string) Condition {
	message := "Sandbox " + sandbox + " accepts plaintext from any client while its callers switch to mutual TLS."
	return Condition{Meshed: true, Reason: ReasonStrictPending, Message: message}
}

// names reports whether the condition was written for a sandbox that joined while running.
func (c Condition) names(sandbox string) bool {
	return c == enrolledWhileRunning(sandbox) || c == strictPending(sandbox)
}

// isStrictPending reports whether strict mode is delayed. The delay ends once the rules are written.
func (s State) isStrictPending(f Facts) bool {
	return f.Strict && (!s.Settled || f.Condition.Reason == ReasonStrictPending && !s.rulesApplied(f))
}

// clip limits an error in a condition's message to 400 characters.
func clip(text string) string {
	runes := []rune(text)
	return string(runes[:min(len(runes), 400)])
}

// Waiting names the step that keeps a new pod from starting. It returns "" once the pod may start.
func (s State) Waiting(f Facts, t Timing, now time.Time) string {
	want := s.condition(f, t, now)
	switch {
	case f.Membership == Excluded:
		return ""
	case f.Membership == Unknown:
		return "the controller's record of the pod"
	case s.Phase == Absent:
		return "the pod's sandbox"
	case s.Phase == Pending || s.Phase == Blocked:
		return "the pod's SVID"
	case s.Phase != Enrolled && s.Phase != Capturing, !f.Egress.isReady():
		return "Envoy to listen in the pod"
	case s.Phase == Capturing || !s.rulesApplied(f):
		return "the pod's nftables rules"
	case want != nil && *want != f.Condition:
		return "the controller to write the pod's Meshed condition"
	case s.AtStart && f.Unlisted && now.Before(s.Seen.Add(t.listing())):
		return "the registrar to list the pod's addresses"
	}
	return ""
}
