package handover

import (
	"errors"
	"fmt"
	"slices"
	"time"
)

const (
	// takeoverTimeout is how long a new owner may take to serve all pods before another agent replaces it.
	// It then waits as long before it offers to take over again.
	takeoverTimeout = 30 * time.Second
	// switchDelay covers handshakes that started before the rules changed, which Envoy does not count yet.
	switchDelay = time.Second
)

// Facts is the state of this agent and its Envoy.
type Facts struct {
	// Down is the reason why Envoy cannot serve at all, or nil.
	Down error
	// Unserved names an enrolled pod in which Envoy does not listen yet, or is nil. For the owner it also
	// covers the rules and the CNI plugin.
	Unserved error
	// Enrolled means that the node has pods in the mesh.
	Enrolled bool
	// Occupied means that a pod still has rules, or a condition that has yet to be written.
	Occupied bool
}

// status is the record that an agent publishes for the others. Agents of different versions read it, so
// its fields must keep their names and meanings.
type status struct {
	Pod      string `json:"pod"`
	Sequence uint64 `json:"sequence"`           // higher for each new agent pod on the node
	Prepared bool   `json:"prepared,omitempty"` // Envoy listens in every enrolled pod
	Serving  bool   `json:"serving,omitempty"`  // the agent is the owner, and has switched every pod to its Envoy
	Stopping bool   `json:"stopping,omitempty"` // its pod is terminating
}

// outranks reports whether s is the preferred owner: the newest agent whose pod is not terminating.
func (s status) outranks(other status) bool {
	if s.Stopping != other.Stopping {
		return other.Stopping
	}
	return s.Sequence > other.Sequence
}

// state holds the inputs of all decisions. Its methods do no I/O.
type state struct {
	self  status
	peers []status // the other running agents
	facts Facts

	ownedSince time.Time // zero unless the agent is the owner
	everOwned  bool
	retryAt    time.Time // the end of the backoff after a failed takeover
	// legacy means that the owner publishes no status. It keeps the node until its pod is deleted.
	legacy bool

	stoppingSince time.Time
	aloneSince    time.Time // since when no agent runs that is not stopping; zero if one does
	replacedSince time.Time // since when another agent is Serving; zero if none is
	retirement    retirement
	limit         limit
}

func (s *state) isOwner() bool { return !s.ownedSince.IsZero() }

func (s *state) anyPeer(test func(status) bool) bool { return slices.ContainsFunc(s.peers, test) }

// isSettled reports whether the agent serves the node, and is the only one that is not stopping. No decision
// depends on the node's pods then.
func (s *state) isSettled(peers []status) bool {
	return s.self.Serving && !s.self.Stopping && !slices.ContainsFunc(peers, func(p status) bool { return !p.Stopping })
}

// observe records new inputs, and derives the status to publish.
func (s *state) observe(f Facts, peers []status, now time.Time) {
	s.facts, s.peers, s.legacy = f, peers, s.legacy && len(peers) == 0
	complete := f.Down == nil && f.Unserved == nil
	s.self.Serving = s.isOwner() && (s.self.Serving || complete)
	// A pod that joins later, or that fails, does not move the node to another agent.
	s.self.Prepared = f.Down == nil && (complete || s.self.Serving) && (s.isOwner() || !now.Before(s.retryAt))
	s.aloneSince = since(s.aloneSince, s.self.Stopping && !s.anyPeer(func(p status) bool { return !p.Stopping }), now)
	s.replacedSince = since(s.replacedSince, !s.isOwner() && s.anyPeer(func(p status) bool { return p.Serving }), now)
}

// since returns when a condition started to hold, or zero if it does not hold.
func since(start time.Time, holds bool, now time.Time) time.Time {
	switch {
	case !holds:
		return time.Time{}
	case start.IsZero():
		return now
	}
	return start
}

// overdue reports whether the owner has failed to switch all pods in time.
func (s *state) overdue(now time.Time) bool {
	return s.isOwner() && !s.self.Serving && now.Sub(s.ownedSince) >= takeoverTimeout
}

// wantsNode reports whether the agent should keep the ownership lock, or try to get it. Only a prepared
// agent displaces another.
func (s *state) wantsNode(now time.Time) bool {
	able := s.self.Prepared
	if s.isOwner() {
		able = s.facts.Down == nil && !s.overdue(now)
	}
	return !s.anyPeer(func(p status) bool { return p.Prepared && (!able || p.outranks(s.self)) })
}

// acquired records that the agent has become the owner.
func (s *state) acquired(now time.Time) { s.ownedSince, s.everOwned, s.legacy = now, true, false }

// released records that the agent is no longer the owner.
func (s *state) released(now time.Time) {
	if s.overdue(now) {
		s.retryAt = now.Add(takeoverTimeout)
	}
	s.ownedSince, s.self.Serving = time.Time{}, false
}

// unready returns why a successor must not be Ready yet, or nil. Kubernetes deletes the old pod once the
// new pod is Ready, and also when the old pod is not. The old agent therefore stays Ready after a handover.
// A Ready pod also completes the rollout, so it waits for a stopping agent that still serves the node.
func (s *state) unready() error {
	i := slices.IndexFunc(s.peers, func(p status) bool { return p.Sequence < s.self.Sequence && (!p.Stopping || p.Serving) })
	cause := errors.Join(s.facts.Down, s.facts.Unserved)
	switch {
	case s.legacy && cause != nil:
		return fmt.Errorf("cannot replace the previous agent yet: %w", cause)
	case i < 0 || s.self.Serving:
		return nil
	case cause != nil:
		return fmt.Errorf("cannot take over from %s yet: %w", s.peers[i].Pod, cause)
	}
	return fmt.Errorf("waiting for %s to hand over", s.peers[i].Pod)
}

// drained returns why a stopping agent may exit, or "". idle means that its Envoy has no connections.
func (s *state) drained(t Timing, idle bool, now time.Time) string {
	alone := !s.aloneSince.IsZero()
	switch {
	case now.Sub(s.stoppingSince) >= t.Drain:
		return "the drain time has passed"
	case s.limit == drainEnded:
		return "the pod's grace period was shortened"
	case s.limit == oldController && !s.replacedSince.IsZero() && now.Sub(s.stoppingSince) >= shortDrain:
		return "the controller's version does not support long drains"
	case s.retirement.reason != "" && alone && now.Sub(s.aloneSince) >= shortDrain:
		return "the time for the pods to leave the mesh has passed"
	case s.retirement.reason != "" && !s.facts.Occupied:
		return "all pods have left the mesh"
	case s.retirement.holds(t, now):
		return ""
	case !s.facts.Enrolled && (alone || s.isOwner()):
		return "no pod is in the mesh"
	case alone && now.Sub(s.aloneSince) >= t.Successor:
		return "no other agent has started"
	case idle && (!s.everOwned || !s.replacedSince.IsZero() && now.Sub(s.replacedSince) >= switchDelay):
		return "all connections have closed"
	}
	return ""
}
