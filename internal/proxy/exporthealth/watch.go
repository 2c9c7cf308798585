// Package exporthealth reports whether the local Envoy's telemetry reaches the collector. It polls
// Envoy's statistics and never contacts the collector, so it has no result until Envoy exports
// something. The controller's exporthealth package combines the results of all proxies.
package exporthealth

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/process/run"
)

// The Envoy clusters that export telemetry.
const (
	logsAndTracesCluster = "aether-otel"
	metricsCluster       = "aether-otel-metrics"
)

// Defaults for zero fields of Config.
const (
	DefaultInterval = 5 * time.Second
	DefaultConfirm  = 10 * time.Second
)

// idleFactor stretches the interval after a slow poll, so that polling takes at most 1% of Envoy's
// main thread. Filtering statistics is slow with thousands of clusters.
const idleFactor = 100

// Envoy provides Envoy's statistics.
type Envoy interface {
	// Counters returns the nonzero counters whose names match a regular expression.
	Counters(ctx context.Context, filter string) (map[string]uint64, error)
}

// Config configures a Watch. Envoy and Exporting are required.
type Config struct {
	Envoy      Envoy
	Exporting  func() bool   // reports whether a collector is configured; if not, Envoy is not polled
	Interval   time.Duration // polling interval
	Confirm    time.Duration // how long failure or success must last before the check changes
	Log        *slog.Logger
	Registerer prometheus.Registerer
}

// Watch maintains the proxy's telemetry check. It is safe for concurrent use.
type Watch struct {
	c       Config
	gauge   prometheus.Gauge
	changed run.Signal
	check   atomic.Pointer[fleet.Check] // nil while there is no result

	// Only Run's goroutine uses these fields. The detectors are nil until the first poll.
	previous               map[string]uint64
	logsAndTraces, metrics *detector
}

// New returns a Watch, which polls nothing until Run is called.
func New(c Config) (*Watch, error) {
	if c.Envoy == nil || c.Exporting == nil {
		return nil, errors.New("the export health check requires Config.Envoy and Config.Exporting")
	}
	c.Interval, c.Confirm = cmp.Or(c.Interval, DefaultInterval), cmp.Or(c.Confirm, DefaultConfirm)
	c.Log = cmp.Or(c.Log, slog.New(slog.DiscardHandler))
	w := &Watch{c: c, changed: run.NewSignal(), gauge: prometheus.NewGauge(prometheus.GaugeOpts{
		Name: "aether_telemetry_undelivered", Help: "1 while Envoy's telemetry does not reach the collector, otherwise 0. The telemetry check in /readyz gives the reason.",
	})}
	if c.Registerer != nil {
		if err := c.Registerer.Register(w.gauge); err != nil {
			return nil, err
		}
	}
	return w, nil
}

// Run polls Envoy until ctx is done, then returns nil.
func (w *Watch) Run(ctx context.Context) error {
	for interval := w.c.Interval; ; {
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(interval):
			start := time.Now()
			w.poll(ctx, start)
			interval = max(w.c.Interval, idleFactor*time.Since(start))
		}
	}
}

// Checks returns the telemetry check, or nothing if there is no collector or no result yet.
func (w *Watch) Checks() []fleet.Check {
	if c := w.check.Load(); c != nil {
		return []fleet.Check{*c}
	}
	return nil
}

// Observe returns a channel that signals changes of Checks to a single reader. Signals coalesce.
func (w *Watch) Observe() <-chan struct{} { return w.changed }

func (w *Watch) poll(ctx context.Context, now time.Time) {
	if !w.c.Exporting() {
		w.logsAndTraces, w.metrics = nil, nil
		w.publish(nil)
		return
	}
	stats, err := w.c.Envoy.Counters(ctx, filter)
	if err != nil { // Envoy is down or busy; keep the last result
		w.c.Log.Debug("cannot read Envoy's export statistics", logkey.Error, err)
		return
	}
	if w.metrics == nil { // the first reading covers an unknown period, so it is only a baseline
		w.logsAndTraces, w.metrics, w.previous = &detector{confirm: w.c.Confirm}, &detector{confirm: w.c.Confirm}, stats
	}
	w.logsAndTraces.record(now, read(stats, logsAndTracesCluster).since(read(w.previous, logsAndTracesCluster)))
	w.metrics.record(now, read(stats, metricsCluster).since(read(w.previous, metricsCluster)))
	w.previous = stats
	w.publish(checkOf(w.logsAndTraces, w.metrics))
}

// checkOf combines both detectors into a check, which fails if either of them does.
func checkOf(logsAndTraces, metrics *detector) *fleet.Check {
	worst := *logsAndTraces
	if metrics.state > worst.state {
		worst = *metrics
	} else if metrics.state == worst.state && metrics.since.Before(worst.since) {
		worst.since = metrics.since
	}
	if worst.state == idle {
		return nil
	}
	c := &fleet.Check{Name: fleet.CheckTelemetry, State: fleet.CheckOK, Since: worst.since.UTC().Truncate(time.Second)}
	if worst.state == bad {
		c.State, c.Reason = fleet.CheckFailed, worst.cause.String()
		if logsAndTraces.state == good {
			c.Reason += " (only Envoy's metrics are affected, not access logs or traces)"
		}
	}
	return c
}

// publish stores a check, and logs when a failure starts, changes its reason or ends.
func (w *Watch) publish(c *fleet.Check) {
	before, after := *cmp.Or(w.check.Swap(c), &fleet.Check{}), *cmp.Or(c, &fleet.Check{})
	switch {
	case before == after:
		return
	case before.Reason == after.Reason:
	case after.State == fleet.CheckFailed:
		w.gauge.Set(1)
		w.c.Log.Warn("cannot export telemetry to the collector; traffic is not affected", logkey.Reason, after.Reason)
	default:
		w.gauge.Set(0)
		w.c.Log.Info("telemetry export has recovered or was disabled")
	}
	w.changed.Send()
}
