package drain

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/process/run"
)

// pollInterval is how often Envoy's connections are counted while they close.
const pollInterval = 200 * time.Millisecond

// Envoy is the part of Envoy's admin API that a drain uses.
type Envoy interface {
	// StopDraining undoes StartDraining.
	StopDraining(ctx context.Context) error
	// StartDraining makes Envoy close each connection after its next response.
	StartDraining(ctx context.Context) error
	// Connections returns the number of open downstream connections.
	Connections(ctx context.Context) (int, error)
}

// Config configures a Drain. Envoy and Timing are required.
type Config struct {
	Envoy      Envoy
	Absent     error                 // the error that means Envoy is not running, so there is nothing to drain
	Frozen     func() bool           // reports that Envoy will never close its connections; optional
	Reset      func(context.Context) // ends the connections of a drain that has timed out; optional
	Timing     Timing
	OnChange   func(State) // called by Run for each new phase; must not block
	Log        *slog.Logger
	Registerer prometheus.Registerer // optional
}

// Drain runs and tracks the drain of one proxy.
type Drain struct {
	c         Config
	requested run.Signal    // signaled by Begin
	done      chan struct{} // closed on reaching Drained
	gauge     prometheus.Gauge

	mu    sync.Mutex // guards state; written by Begin and Run
	state State
}

// New validates c and returns a Drain in the Serving phase.
func New(c Config) (*Drain, error) {
	switch {
	case c.Envoy == nil:
		return nil, errors.New("drain: Envoy is required")
	case c.Timing.Delay < 0 || c.Timing.Timeout <= c.Timing.Delay:
		return nil, fmt.Errorf("drain: timeout %s must be longer than delay %s, and the delay must not be negative", c.Timing.Timeout, c.Timing.Delay)
	}
	if c.Log == nil {
		c.Log = slog.New(slog.DiscardHandler)
	}
	d := &Drain{c: c, requested: run.NewSignal(), done: make(chan struct{}), gauge: prometheus.NewGauge(prometheus.GaugeOpts{
		Name: "aether_drain_phase", Help: "Drain phase of the proxy: 0 serving, 1 reporting not ready, 2 closing connections, 3 drained.",
	})}
	if c.Registerer != nil {
		if err := c.Registerer.Register(d.gauge); err != nil {
			return nil, err
		}
	}
	return d, nil
}

// Begin starts the drain. Further calls have no effect.
func (d *Drain) Begin() {
	d.mu.Lock()
	before := d.state.Phase
	d.state = d.state.Begin(time.Now())
	d.mu.Unlock()
	if before != Serving {
		return
	}
	d.requested.Send()
}

// State returns the drain's progress.
func (d *Drain) State() State {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.state
}

// Begun returns when Begin was first called.
func (d *Drain) Begun() time.Time { return d.State().Begun }

// Done returns a channel that is closed when the drain completes.
func (d *Drain) Done() <-chan struct{} { return d.done }

// Run performs the drain once Begin is called, and returns when ctx is done. It first cancels any
// drain that a previous proxy process left unfinished in Envoy.
func (d *Drain) Run(ctx context.Context) error {
	if err := d.c.Envoy.StopDraining(ctx); err != nil && !d.absent(err) {
		d.c.Log.Warn("cannot reset Envoy's drain state; it may keep closing connections", logkey.Error, err)
	}
	timer := time.NewTimer(time.Hour)
	timer.Stop()
	defer timer.Stop()
	draining := false
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-d.requested:
			d.report(ctx, d.State())
		case <-timer.C:
			d.step(ctx, &draining)
		}
		if due := d.State().Due(d.c.Timing, time.Now(), pollInterval); due > 0 {
			timer.Reset(due)
		}
	}
}

// step polls Envoy if connections are closing, and advances the state.
func (d *Drain) step(ctx context.Context, draining *bool) {
	seen := Observation{Connections: -1}
	if d.State().Phase == Closing {
		seen = d.poll(ctx, draining)
	}
	d.mu.Lock()
	before := d.state.Phase
	d.state = d.state.Next(d.c.Timing, seen, time.Now())
	after := d.state
	d.mu.Unlock()
	if after.Phase != before {
		d.report(ctx, after)
	}
}

// poll asks Envoy to start draining, unless it already has, and counts its connections.
func (d *Drain) poll(ctx context.Context, draining *bool) Observation {
	if d.c.Frozen != nil && d.c.Frozen() {
		return Observation{Gone: true}
	}
	if !*draining {
		if err := d.c.Envoy.StartDraining(ctx); err != nil {
			return d.observeError(err)
		}
		*draining = true
	}
	n, err := d.c.Envoy.Connections(ctx)
	if err != nil {
		return d.observeError(err)
	}
	return Observation{Draining: true, Connections: n}
}

// observeError converts an admin API error to an observation: Envoy is either not running or in an unknown
// state.
func (d *Drain) observeError(err error) Observation {
	if d.absent(err) {
		return Observation{Gone: true}
	}
	d.c.Log.Warn("Envoy admin request failed during the drain; will retry", logkey.Error, err)
	return Observation{Connections: -1}
}

func (d *Drain) absent(err error) bool { return d.c.Absent != nil && errors.Is(err, d.c.Absent) }

func (d *Drain) report(ctx context.Context, s State) {
	d.gauge.Set(float64(s.Phase))
	level := slog.LevelInfo
	if s.Cut {
		level = slog.LevelWarn
	}
	d.c.Log.Log(ctx, level, "drain phase changed", logkey.State, s.Phase.String(), logkey.Count, s.Connections, logkey.Duration, time.Since(s.Begun))
	if d.c.OnChange != nil {
		d.c.OnChange(s)
	}
	if s.Cut && d.c.Reset != nil {
		d.c.Reset(ctx)
	}
	if s.Phase == Drained {
		close(d.done) // runs once, because Drained is final
	}
}
