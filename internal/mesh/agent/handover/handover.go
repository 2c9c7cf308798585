// Package handover lets several agents run on one node, so that an upgrade loses no request (ADR 0056).
//
// Each agent has a slot, which selects its Envoy's ports in the pods. The agent that holds the lock of the
// CNI socket is the node's owner. Only the owner writes rules, sandbox files, pod conditions and the plugin,
// and the rules send new connections to its Envoy. The other agents keep their Envoys current, and publish
// whether they could take over. An agent whose pod terminates hands over, and then drains its Envoy.
package handover

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"sync"
	"time"

	"aether.io/aether/internal/mesh/cni"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/process/filelock"
	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/process/run"
	"aether.io/aether/internal/proxy/drain"
	"aether.io/aether/internal/proxy/envoyadmin"
)

const (
	// pollInterval is the time between checks of the other agents.
	pollInterval = 100 * time.Millisecond
	// settledInterval applies instead while the agent serves the node alone.
	settledInterval = time.Second
	// countInterval is the time between counts of Envoy's connections, for which it scans all statistics.
	countInterval = time.Second
	// claimAttempts outlasts another agent's check of a slot, which locks it briefly.
	claimAttempts = 5
	// slotTimeout is how long a new agent waits for the controller to end the node's oldest drain. It is shorter than
	// the pod's startup probe.
	slotTimeout = 50 * time.Second
)

// Timing bounds the termination of an agent's pod. A zero value means no wait.
type Timing struct {
	Drain     time.Duration // the whole termination
	Successor time.Duration // the wait for another agent to start
}

// Config configures a Coordinator. All fields but Timing, Reset, DrainEnded, NoSuccessor and Retire are required.
type Config struct {
	Pod       string // the agent's pod
	Socket    string // the CNI socket
	StateFile string // has the lifetime of Envoy's pod
	Timing    Timing
	Envoy     drain.Envoy
	Reset     func(context.Context) // ends the connections that are open after the drain

	// Facts returns the state of the agent in its current role. It visits every pod, so it is called only
	// while a decision depends on it.
	Facts func(owner bool) Facts
	// Down returns only Facts.Down, and visits no pod.
	Down func() error
	// Own runs the components that only the owner may run. They must have stopped when it returns.
	Own func(ctx context.Context) error
	// DrainEnded asks the controller whether the drain must end now. An older controller causes errors.ErrUnsupported.
	DrainEnded func(ctx context.Context) (bool, error)
	// NoSuccessor asks the controller why no agent will replace this one. It returns "" if one will or may.
	NoSuccessor func(ctx context.Context) (string, error)
	// Retire makes all pods leave the mesh, or rejoin if reason is empty. NoSuccessor requires it.
	Retire func(reason string)
	Log    *slog.Logger
}

// State is the result of the latest decision.
type State struct {
	Owner         bool
	Unready       error     // why the agent must not be Ready, or nil
	StoppingSince time.Time // zero until Begin is called
	Retiring      bool      // no agent will replace this one, so it must clean the node when it stops
}

// Coordinator decides when this agent owns the node. Its methods are safe for concurrent use.
type Coordinator struct {
	c     Config
	board board
	slot  mesh.Slot
	lock  *os.File
	done  chan struct{}
	begun run.Signal

	// Only Run uses these fields.
	state     state
	published status
	term      *term // nil unless the agent is the owner
	closing   bool  // Envoy closes each HTTP connection after its next response
	countAt   time.Time
	answer    chan answer // nil unless a call to NoSuccessor is in progress
	failure   run.LastError

	limitCheck limitCheck // only Run uses it

	mu      sync.Mutex // guards current
	current State
}

// term is one period of ownership.
type term struct {
	lock  *os.File
	stop  context.CancelFunc
	ended chan struct{} // closed once err is set
	err   error
}

// Open claims a slot. Call Close after Run has returned.
func Open(ctx context.Context, c Config) (*Coordinator, error) {
	b := boardOf(c.Socket)
	a, lock, err := b.claim(c.Socket, c.StateFile)
	for n := 1; n < claimAttempts && errors.Is(err, filelock.ErrLocked) && run.Sleep(ctx, pollInterval) == nil; n++ {
		a, lock, err = b.claim(c.Socket, c.StateFile)
	}
	if errors.Is(err, errNoSlot) {
		c.Log.Info("waiting for a draining agent to release its ports")
	}
	for end := time.Now().Add(slotTimeout); errors.Is(err, errNoSlot) && time.Now().Before(end) && run.Sleep(ctx, time.Second) == nil; {
		a, lock, err = b.claim(c.Socket, c.StateFile)
	}
	if err != nil {
		return nil, fmt.Errorf("claim ports for Envoy: %w", err)
	}
	self := status{Pod: c.Pod, Sequence: a.Sequence}
	if err := b.write(a.Slot, self); err != nil {
		return nil, errors.Join(fmt.Errorf("publish the agent's status: %w", err), lock.Close())
	}
	return &Coordinator{
		c: c, board: b, slot: a.Slot, lock: lock, done: make(chan struct{}), state: state{self: self}, published: self,
		begun:   run.NewSignal(),
		closing: true, // an earlier process may have started a drain
		current: State{Unready: errors.New("the agent has not checked for other agents yet")},
	}, nil
}

// Close releases the slot.
func (h *Coordinator) Close() error { return h.lock.Close() }

// Slot returns the agent's slot.
func (h *Coordinator) Slot() mesh.Slot { return h.slot }

// State returns the result of the latest decision.
func (h *Coordinator) State() State {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.current
}

// Begin announces that the agent's pod is terminating. Further calls have no effect.
func (h *Coordinator) Begin() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.current.StoppingSince = since(h.current.StoppingSince, true, time.Now())
	h.begun.Send()
}

// Begun returns when Begin was first called.
func (h *Coordinator) Begun() time.Time { return h.State().StoppingSince }

// Done returns a channel that is closed once Envoy and the agent may exit, after Begin.
func (h *Coordinator) Done() <-chan struct{} { return h.done }

// Run takes and releases the node until ctx is done or Config.Own fails.
func (h *Coordinator) Run(ctx context.Context) error {
	for {
		if err := h.step(ctx); err != nil {
			return err
		}
		pause := pollInterval
		if h.state.isSettled(h.state.peers) {
			pause = run.UntilTick(settledInterval)
		}
		var ended <-chan struct{}
		if h.term != nil {
			ended = h.term.ended
		}
		select {
		case <-ctx.Done():
			return h.release()
		case <-ended:
			return h.release()
		case <-h.begun:
		case <-time.After(pause):
		}
	}
}

func (h *Coordinator) step(ctx context.Context) error {
	s, now := &h.state, time.Now()
	s.stoppingSince = h.State().StoppingSince
	s.self.Stopping = !s.stoppingSince.IsZero()
	if peers := h.board.peers(h.slot); s.isSettled(peers) {
		s.observe(Facts{Down: h.c.Down()}, peers, now)
	} else {
		s.observe(h.c.Facts(s.isOwner()), peers, now)
	}
	var err error
	switch wants := s.wantsNode(now); {
	case wants && !s.isOwner():
		err = h.acquire(ctx, now)
	case !wants && s.isOwner():
		h.c.Log.Info("handing the node over to another agent", logkey.Reason, errors.Join(s.facts.Down, s.facts.Unserved))
		if err := h.release(); err != nil {
			return err
		}
		s.released(now)
	}
	h.retire(ctx, now)
	h.checkLimit(ctx, now)
	err = errors.Join(err, h.publish(), h.drain(ctx, now))
	if h.failure.Changed(err) && err != nil && ctx.Err() == nil {
		h.c.Log.Error("cannot coordinate with the node's other agents; retrying", logkey.Error, err)
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.current.Owner, h.current.Unready, h.current.Retiring = s.isOwner(), s.unready(), s.retirement.reason != ""
	if h.current.Unready == nil && !s.isOwner() && !s.legacy && len(s.peers) == 0 {
		h.current.Unready = err
	}
	return nil
}

// acquire starts a term if the lock is free.
func (h *Coordinator) acquire(ctx context.Context, now time.Time) error {
	lock, err := cni.Lock(h.c.Socket)
	if errors.Is(err, filelock.ErrLocked) {
		h.state.legacy = len(h.state.peers) == 0
		return nil
	}
	if err != nil {
		return err
	}
	h.c.Log.Info("taking over the node")
	h.state.acquired(now)
	ctx, stop := context.WithCancel(ctx)
	t := &term{lock: lock, stop: stop, ended: make(chan struct{})}
	h.term = t
	go func() {
		defer close(t.ended)
		t.err = h.c.Own(ctx)
	}()
	return nil
}

// release ends the term, if there is one. It unlocks only after the owner's components have stopped.
func (h *Coordinator) release() error {
	t := h.term
	if t == nil {
		return nil
	}
	h.term = nil
	t.stop()
	<-t.ended
	return errors.Join(t.err, t.lock.Close())
}

func (h *Coordinator) publish() error {
	if h.state.self == h.published {
		return nil
	}
	if err := h.board.write(h.slot, h.state.self); err != nil {
		return fmt.Errorf("publish the agent's status: %w", err)
	}
	h.published = h.state.self
	return nil
}

// drain makes the Envoy of a replaced agent close its HTTP connections between requests, and closes done
// when the agent may exit.
func (h *Coordinator) drain(ctx context.Context, now time.Time) error {
	s := &h.state
	closing := s.self.Stopping && !s.isOwner()
	if !s.self.Stopping && !h.closing || now.Before(h.countAt) {
		return nil
	}
	h.countAt = now.Add(countInterval)
	set := h.c.Envoy.StopDraining
	if closing {
		set = h.c.Envoy.StartDraining
	}
	open, err := 0, set(ctx)
	if err == nil && closing {
		open, err = h.c.Envoy.Connections(ctx)
	}
	absent := errors.Is(err, envoyadmin.ErrAbsent)
	if absent {
		err = nil
	}
	if err == nil {
		h.closing = closing
	}
	if s.self.Stopping {
		reason := s.drained(h.c.Timing, closing && err == nil && open == 0, now)
		if absent {
			reason = "Envoy is not running"
		}
		h.finish(ctx, reason, open)
	}
	return err
}

// finish closes done, unless reason is empty.
func (h *Coordinator) finish(ctx context.Context, reason string, open int) {
	select {
	case <-h.done:
		return
	default:
	}
	if reason == "" {
		return
	}
	h.c.Log.Info("drain finished; any open connections will be closed", logkey.Reason, reason, logkey.Count, open)
	if h.c.Reset != nil {
		h.c.Reset(ctx)
	}
	close(h.done)
}
