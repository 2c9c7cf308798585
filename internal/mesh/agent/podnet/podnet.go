// Package podnet does the I/O for one pod sandbox on a goroutine of its own, so that a slow disk or a
// large ruleset delays no other pod. A Worker keeps the sandbox's file and nftables table as its Spec
// says, and reports on the network namespace and its sockets.
package podnet

import (
	"context"
	"errors"
	"log/slog"
	"net/netip"
	"reflect"
	"slices"
	"sync"
	"time"

	"aether.io/aether/internal/mesh/agent/direct"
	"aether.io/aether/internal/mesh/agent/lifecycle"
	"aether.io/aether/internal/mesh/capture"
	"aether.io/aether/internal/mesh/netns"
	"aether.io/aether/internal/mesh/sandbox"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/process/backoff"
	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/process/run"
)

const (
	// resync is the time between checks that the namespace exists and the table is intact.
	resync = 30 * time.Second
	// resyncStep groups the checks of several pods, which then share a wakeup of the process.
	resyncStep = 3 * time.Second
	// Bounds of the delay between polls of the sockets, and between attempts after an error.
	minPoll = 2 * time.Millisecond
	maxPoll = time.Second
)

// Config configures a Worker. All fields but Node and Slot are required.
type Config struct {
	Sandbox sandbox.Sandbox
	Store   sandbox.Store
	Direct  direct.Agent
	Node
	Slot mesh.Slot
	Gate *Gate
	Wake func() // called when the Status has changed; must not block
	Log  *slog.Logger
}

// Spec is the desired state of a sandbox.
type Spec struct {
	// Term identifies the agent's period as the node's owner. Unless the Gate admits it, the Worker writes
	// nothing, and reports Rules as applied.
	Term uint64

	Phase        sandbox.Phase // for the sandbox's file
	WhileRunning bool          // likewise

	Rules      *lifecycle.Rules // nil leaves the table as it is
	ProbePorts []uint16
	Plaintext  mesh.Plaintext
	Tapped     bool // an audit or a watch must tell the plaintext callers from probes
	// Generation identifies Destinations, which is not compared.
	Generation   uint64
	Destinations *capture.Destinations
	Observed     bool // see capture.Rules
	Boundary     capture.Boundary

	AwaitListeners bool // poll until Envoy's sockets exist
	AwaitIdle      bool // poll until they have no connections
	Egress         EgressSpec
}

// EgressSpec is the part of a Spec for the listeners of EgressPolicies.
type EgressSpec struct {
	Present                   bool // Envoy may listen on their ports. Otherwise the application may.
	AwaitListeners, AwaitIdle bool // like those of the Spec

	Direct direct.Spec // without Listed, the pod needs no Tracker
}

// Status is the observed state of a sandbox.
type Status struct {
	Gone                        bool             // the network namespace was deleted
	Rules                       *lifecycle.Rules // nil before the first write and after a failed one
	Plaintext                   mesh.Plaintext   // that of the Spec whose Rules were last written
	Generation                  uint64           // the generation of the Spec whose Rules were last written
	Term                        uint64           // the Term in which Rules were written; 0 if they were not
	Listening                   bool             // set only during Spec.AwaitListeners
	Idle                        bool             // set only during Spec.AwaitIdle
	EgressListening, EgressIdle bool             // the same for Spec.Egress
	Error                       string           // the error of the last attempt
	ForeignStack                string           // why the pod's traffic bypasses the namespace's network stack; empty if it does not
}

// Worker maintains one sandbox. Its methods are safe for concurrent use.
type Worker struct {
	c    Config
	wake run.Signal

	tracking tracking

	mu       sync.Mutex // guards the fields below
	spec     Spec
	status   Status
	released bool
	refusals capture.Refusals // the last reading; its Callers is nil unless this agent keeps the pod strict

	io         sync.Mutex // guards the fields below; taken before mu
	term       uint64     // the admitted Term of the current or last step, or 0
	table      *capture.Table
	written    *capture.Rules // the table's content; nil if it is absent or unknown
	stored     bool           // the file has the content of c.Sandbox
	sources    []netip.Addr   // the addresses that probes may come from
	claim      *capture.Claim
	resyncAt   time.Time
	stack      stackCheck
	polls      backoff.Backoff
	tableErr   run.LastError
	refusalLog refusalLog
}

// New returns a Worker. Call Run to start it.
func New(c Config) *Worker {
	return &Worker{
		c: c, wake: run.NewSignal(), table: capture.New(c.Sandbox.NetNS), polls: backoff.Exact(minPoll, maxPoll), claim: c.Guard.Claim(c.Sandbox.IPs),
		spec: Spec{Phase: c.Sandbox.Phase, WhileRunning: c.Sandbox.EnrolledWhileRunning},
	}
}

// Set replaces the desired state.
func (w *Worker) Set(s Spec) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if s.Generation == w.spec.Generation {
		s.Destinations = w.spec.Destinations // DeepEqual then compares only the pointer
	}
	if s.Generation != w.spec.Generation || !reflect.DeepEqual(s, w.spec) {
		w.spec = s
		w.status = s.filter(w.status)
		w.wake.Send()
	}
}

// filter clears the results that s does not ask for, so that a later wait starts afresh.
func (s Spec) filter(st Status) Status {
	st.Listening, st.Idle = st.Listening && s.AwaitListeners, st.Idle && s.AwaitIdle
	st.EgressListening, st.EgressIdle = st.EgressListening && s.Egress.AwaitListeners, st.EgressIdle && s.Egress.AwaitIdle
	return st
}

// isWaiting reports whether st lacks a result that s asks for.
func (s Spec) isWaiting(st Status) bool {
	return s.AwaitListeners && !st.Listening || s.AwaitIdle && !st.Idle || s.Egress.AwaitListeners && !st.EgressListening || s.Egress.AwaitIdle && !st.EgressIdle
}

// Status returns the observed state.
func (w *Worker) Status() Status {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.status
}

// Release makes Run return, and delete the sandbox's file if the agent owns the node. It leaves the table in place.
func (w *Worker) Release() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.released = true
	w.wake.Send()
}

// Check returns an error unless Envoy listens in the sandbox and the table is as last written.
func (w *Worker) Check() error {
	w.io.Lock()
	defer w.io.Unlock()
	if w.written == nil {
		return errors.New("the agent has not written the pod's nftables rules")
	}
	return errors.Join(w.c.Sandbox.NetNS.CheckListeners(w.c.Slot.Ports()...), w.table.Verify(*w.written))
}

// Run maintains the sandbox until Release is called or ctx is done. The latter removes nothing.
func (w *Worker) Run(ctx context.Context) {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	_ = run.Loop(ctx, w.wake, func(ctx context.Context) time.Time { // fails only when ctx is done
		w.mu.Lock()
		spec, status, released := w.spec, w.status, w.released
		w.mu.Unlock()
		if released {
			stop()
			return time.Time{}
		}
		w.track(ctx, spec)
		return w.step(spec, status)
	})
	w.track(ctx, Spec{})
	w.io.Lock()
	defer w.io.Unlock()
	w.mu.Lock()
	released := w.released
	w.mu.Unlock()
	if released { // a stopping agent leaves the pod protected
		w.claim.Release()
	}
	err := w.table.Close()
	term, leave := w.c.Gate.enter()
	defer leave()
	if w.written = nil; released && term != 0 {
		err = errors.Join(err, w.c.Store.Delete(w.c.Sandbox.ID))
	}
	if err != nil {
		w.c.Log.Warn("cannot release a sandbox", logkey.Error, err)
	}
}

func (w *Worker) step(spec Spec, old Status) (again time.Time) {
	w.io.Lock()
	defer w.io.Unlock()
	term, leave := w.c.Gate.enter()
	defer leave()
	if term != spec.Term {
		term = 0
	}
	if term != w.term { // another agent may write, or may have written, the table and the file
		_ = w.table.Close() // the next write connects again
		w.term, w.written, w.stored, w.resyncAt = term, nil, false, time.Time{}
	}
	now, status := time.Now(), old
	full := !now.Before(w.resyncAt)
	err := w.sync(spec, &status, full)
	w.checkStack(&status, now, full)
	if err == nil {
		w.maintainRefusals(full)
	}
	status.Gone, status.Error = errors.Is(err, netns.ErrGone), ""
	if err == nil && full {
		w.resyncAt = run.NextTick(resyncStep).Add(backoff.Jitter(resync, 0.1).Round(resyncStep) - resyncStep)
	}
	if err != nil && !status.Gone {
		if status.Error = err.Error(); status.Error != old.Error {
			w.c.Log.Error("cannot configure a pod's sandbox; retrying", logkey.Error, err)
		}
	}
	w.mu.Lock()
	w.status = w.spec.filter(status)
	w.mu.Unlock()
	if !reflect.DeepEqual(status, old) {
		w.c.Wake()
	}
	if err != nil || spec.isWaiting(status) {
		return now.Add(w.polls.Next())
	}
	w.polls.Reset()
	return w.stack.before(w.resyncAt)
}

// sync applies spec and updates status. If full is set, it trusts no earlier result.
func (w *Worker) sync(spec Spec, status *Status, full bool) error {
	if full {
		sources, err := w.c.ProbeSourcesOf(w.c.Sandbox)
		if err != nil {
			return err
		}
		w.sources = sources
	}
	// The file comes first, so that a cleanup finds every table. If it exists, a failure to update it must
	// not hold back the rules.
	if !w.c.Store.Has(w.c.Sandbox.ID) {
		if err := w.store(spec); err != nil {
			return err
		}
	}
	if spec.Rules != nil {
		status.Rules = nil
		if err := w.write(spec, full); err != nil {
			return err
		}
		status.Rules, status.Generation, status.Term = spec.Rules, spec.Generation, w.term
		status.Plaintext = spec.Plaintext
	}
	if err := w.checkSockets(spec, status); err != nil {
		return err
	}
	if b := w.c.Sandbox; !w.stored || b.Phase != spec.Phase || b.EnrolledWhileRunning != spec.WhileRunning {
		return w.store(spec)
	}
	return nil
}

// checkSockets looks for the results that spec waits for.
func (w *Worker) checkSockets(spec Spec, status *Status) error {
	var errs []error
	listens := func(ports []uint16) bool {
		err := w.c.Sandbox.NetNS.CheckListeners(ports...)
		if errors.Is(err, netns.ErrGone) {
			errs = append(errs, err)
		}
		return err == nil
	}
	isIdle := func(ports []uint16) bool {
		open, err := w.c.Sandbox.NetNS.OpenConnections(ports...)
		errs = append(errs, err)
		return err == nil && open == 0
	}
	status.Listening = status.Listening || spec.AwaitListeners && listens(w.c.Slot.Ports())
	status.Idle = status.Idle || spec.AwaitIdle && isIdle(mesh.ReservedPorts()) && (!spec.Egress.Present || isIdle(mesh.EgressPorts())) && w.releaseFlows()
	status.EgressListening = status.EgressListening || spec.Egress.AwaitListeners && listens(w.c.Slot.EgressPorts())
	status.EgressIdle = status.EgressIdle || spec.Egress.AwaitIdle && isIdle(w.c.Slot.EgressPorts())
	return errors.Join(errs...)
}

// releaseFlows reports whether the table can be deleted without breaking a plaintext connection. A failure does not
// keep the pod from leaving, because the mesh also runs on kernels whose connection tracking cannot be read.
func (w *Worker) releaseFlows() bool {
	if w.term == 0 {
		return true
	}
	released, err := w.table.ReleaseFlows()
	if err != nil {
		w.c.Log.Warn("cannot wait for the plaintext connections that depend on the pod's rules", logkey.Error, err)
	}
	return released || err != nil
}

func (w *Worker) store(spec Spec) error {
	if w.term == 0 {
		return nil
	}
	b := &w.c.Sandbox
	if b.Phase != spec.Phase || b.Since.IsZero() {
		b.Since = time.Now()
	}
	b.Phase, b.EnrolledWhileRunning = spec.Phase, spec.WhileRunning
	err := w.c.Store.Put(*b)
	w.stored = err == nil
	return err
}

func (w *Worker) write(spec Spec, repair bool) error {
	if w.term == 0 {
		return nil
	}
	previous := w.written
	w.written = nil
	guardErr := w.claim.Protect(spec.Rules.Table && (spec.Rules.Strict || spec.Tapped) && len(spec.ProbePorts) > 0)
	if !spec.Rules.Table {
		return w.table.Delete()
	}
	rules := capture.Rules{Slot: w.c.Slot, Strict: spec.Rules.Strict, Egress: spec.Rules.Egress, ProbePorts: spec.ProbePorts, ProbeSources: w.sources}
	rules.Plaintext = spec.Plaintext
	rules.Boundary = spec.Boundary
	rules.IPv6 = slices.ContainsFunc(w.c.Sandbox.IPs, func(a netip.Addr) bool { return a.Is6() && a.IsGlobalUnicast() })
	if spec.Rules.Capture {
		rules.Destinations, rules.Shared, rules.Observed = *spec.Destinations, w.c.Shared, spec.Observed
	}
	rules.Direct = w.prepareDirect(spec)
	if err := w.table.Apply(rules); err != nil {
		return err
	}
	w.finishDirect(spec)
	if repair && previous != nil {
		differed, err := w.table.Repair(rules)
		if err != nil {
			return err
		}
		if differed {
			w.c.Log.Warn("restored nftables rules that another program had changed")
		}
	}
	if err := w.table.Warning(); w.tableErr.Changed(err) && err != nil {
		w.c.Log.Warn("cannot fully prepare a pod; many short connections may exhaust its ports or reset older connections", logkey.Error, err)
	}
	w.closeRevoked(rules)
	w.written = &rules
	return guardErr
}
