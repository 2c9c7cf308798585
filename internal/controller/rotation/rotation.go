// Package rotation drives the rotation of the discovery CA (ADR 0052). Its inputs are the state that
// package ca follows and the reports of replicas and clients. The leader starts rotations and advances
// their steps. Every replica asks its own clients to renew outdated certificates, and reports the step.
package rotation

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	corev1 "k8s.io/api/core/v1"

	"aether.io/aether/internal/identity/ca"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/process/journal"
	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/process/run"
)

// Event reasons.
const (
	ReasonStep     = "CARotation"
	ReasonCut      = "CARotationCut"
	ReasonFailed   = "CARotationFailed"
	ReasonRestored = "CARestored"
	ReasonUnusable = "CAUnusable"
)

const (
	activeInterval = 500 * time.Millisecond // between rounds during a rotation
	idleInterval   = time.Second
	retryInterval  = 5 * time.Second // after a failed write
)

// Config configures a Rotator. Fields are required unless noted.
type Config struct {
	CA       *ca.Authority
	Timing   Timing
	Replica  string // name of this replica
	Location string // the CA's Secret or directory, for messages
	Secret   string // optional; name of the CA Secret

	Observe func() Fleet
	// Lead calls f only if this replica is the leader, and reports whether it did.
	Lead func(ctx context.Context, f func(context.Context) error) (bool, error)
	// Renew sends Renew on each local stream for which match returns true.
	Renew   func(reason string, match func(fleet.Peer) bool) int
	Event   func(eventType, reason, note string) // must not block
	OnError func(error)                          // called when rotating starts to fail, and with nil on recovery

	Journal    *journal.Journal
	Log        *slog.Logger
	Registerer prometheus.Registerer // optional
}

// Rotator runs on every replica. Its methods are safe for concurrent use.
type Rotator struct {
	c Config

	mu  sync.Mutex // guards err
	err error      // why the rotation cannot proceed

	// Owned by Run.
	renewals  renewals
	lastError run.LastError
	logged    position // last step in the log and journal
	announced position // last step that this replica emitted an Event for
}

// position identifies a step of one rotation.
type position struct {
	step   ca.Step
	target string
}

// moveTo updates p and reports whether the new position is news. An idle CA that this replica has not
// seen rotating is not.
func (p *position) moveTo(r ca.Rotation) bool {
	before := *p
	*p = position{r.Step, r.Target.ID}
	return *p != before && (len(r.Previous) > 0 || before.step != "")
}

// New validates c and registers the metrics.
func New(c Config) (*Rotator, error) {
	if c.CA == nil || c.Observe == nil || c.Lead == nil || c.Renew == nil || c.Event == nil || c.OnError == nil || c.Journal == nil || c.Log == nil {
		return nil, errors.New("CA rotation: the CA, journal, logger and all callbacks are required")
	}
	if min(c.Timing.StepDeadline, c.Timing.BundleRefresh, c.Timing.SVIDTTL) <= 0 {
		return nil, errors.New("CA rotation: the step deadline, bundle refresh time and SVID TTL must be positive")
	}
	r := &Rotator{c: c}
	if c.Registerer != nil {
		if err := r.register(c.Registerer); err != nil {
			return nil, err
		}
	}
	return r, nil
}

// Run drives rotations until ctx is done.
func (r *Rotator) Run(ctx context.Context) error {
	return run.Loop(ctx, nil, func(ctx context.Context) time.Time {
		state := r.c.CA.Rotation()
		if state.Step == "" {
			return time.Now().Add(idleInterval)
		}
		f := r.c.Observe()
		r.logStep(state)
		r.renew(state, f)
		_, err := r.c.Lead(ctx, func(ctx context.Context) error { return r.lead(ctx, state, f) })
		if errors.Is(err, ca.ErrConflict) || errors.Is(err, context.Canceled) { // the next round has the new state
			err = nil
		}
		r.setError(cmp.Or(err, state.RequestErr))
		switch {
		case err != nil:
			return time.Now().Add(retryInterval)
		case len(state.Previous) > 0:
			return time.Now().Add(activeInterval)
		}
		return time.Now().Add(idleInterval)
	})
}

// lead takes the action that is due, if any.
func (r *Rotator) lead(ctx context.Context, state ca.Rotation, f Fleet) error {
	r.announce(state)
	switch d := decide(state, f, r.c.Timing, time.Now()); d.action {
	case hold:
		return nil
	case begin:
		if err := r.c.CA.Begin(ctx, state); err != nil {
			return fmt.Errorf("cannot start a CA rotation: %w", err)
		}
		r.c.Log.Info("CA rotation started", logkey.Reason, d.reason)
	case advance:
		if err := r.c.CA.Advance(ctx, state, d.cut); err != nil {
			return fmt.Errorf("cannot complete step %s of the CA rotation: %w", state.Step, err)
		}
		if d.cut != nil {
			text := DescribeCut(*d.cut)
			r.c.Log.Warn("CA rotation step ended early", logkey.State, state.Step, logkey.Reason, text)
			r.c.Journal.Add(time.Now(), journal.CARotation, "CA rotation "+text, nil)
			r.c.Event(corev1.EventTypeWarning, ReasonCut, text)
		}
	}
	state = r.c.CA.Rotation()
	r.logStep(state)
	r.announce(state)
	return nil
}

func (r *Rotator) logStep(state ca.Rotation) {
	if r.logged.moveTo(state) {
		r.c.Log.Info("CA rotation step reached", logkey.State, state.Step, logkey.KeyID, state.Target.KeyID)
		r.c.Journal.Add(time.Now(), journal.CARotation, "CA rotation "+Describe(state.Step, state.Target.KeyID), nil)
	}
}

// announce emits an Event for a step. A new leader repeats the current step, because the previous leader
// may have stopped before its Event was written.
func (r *Rotator) announce(state ca.Rotation) {
	if r.announced.moveTo(state) {
		r.c.Event(corev1.EventTypeNormal, ReasonStep, Describe(state.Step, state.Target.KeyID))
	}
}

// renew also runs when idle, for clients that were offline during the rotation.
func (r *Rotator) renew(state ca.Rotation, f Fleet) {
	if state.Step == ca.StepPrepare {
		return
	}
	due := r.renewals.due(state.Target.KeyID, r.c.Replica, f, time.Now())
	if len(due) == 0 {
		return
	}
	r.c.Renew("the CA has changed", func(p fleet.Peer) bool {
		defer delete(due, keyOf(p)) // an agent has several streams
		return due[keyOf(p)]
	})
}

func (r *Rotator) setError(err error) {
	r.mu.Lock()
	r.err = err
	r.mu.Unlock()
	if !r.lastError.Changed(err) {
		return
	}
	r.c.OnError(err)
	if err != nil {
		r.c.Log.Error("CA rotation failed; will retry", logkey.Error, err)
		r.c.Event(corev1.EventTypeWarning, ReasonFailed, err.Error())
	}
}

// fault returns the current error of the CA or its rotation.
func (r *Rotator) fault() error {
	r.mu.Lock()
	err := r.err
	r.mu.Unlock()
	return cmp.Or(err, r.c.CA.Fault())
}
