// Package livestats makes Envoy record traffic by caller, route and Service while "aetherctl top" reads
// it, and converts Envoy's metrics to an [inspect.Traffic]. ADR 0057 explains the design.
package livestats

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	dto "github.com/prometheus/client_model/go"

	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/process/inspect"
	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/proxy/envoyadmin"
)

const (
	// expiry is how long Envoy keeps recording after the last reading.
	expiry        = 2 * time.Minute
	checkInterval = 10 * time.Second

	filter = `^(` + hcm.LivePrefix + `|` + hcm.AccessStatsPrefix + `)\.`
)

// Envoy is the part of [envoyadmin.Client] that a Recorder uses.
type Envoy interface {
	Families(ctx context.Context, filter string) ([]*dto.MetricFamily, error)
	Runtime(ctx context.Context, key string) (string, error)
	SetRuntime(ctx context.Context, key, value string) error
}

// Recorder controls the recording of one Envoy. It is safe for concurrent use.
type Recorder struct {
	envoy Envoy
	log   *slog.Logger

	mu      sync.Mutex // held during calls to Envoy, so that readers cannot pile up work on its main thread
	since   time.Time  // start of the recording; zero if this process knows of none
	expires time.Time  // zero if Envoy is known not to record
}

// New returns a Recorder. It does no I/O.
func New(envoy Envoy, log *slog.Logger) *Recorder {
	// A previous process may have left Envoy recording.
	return &Recorder{envoy: envoy, log: log, expires: time.Now().Add(expiry)}
}

// Read returns the current counts. It starts a recording or postpones its end.
func (r *Recorder) Read(ctx context.Context) (inspect.Traffic, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.expires = time.Now().Add(expiry)
	families, err := r.envoy.Families(ctx, filter)
	if err != nil {
		return inspect.Traffic{}, err
	}
	enabled, err := r.envoy.Runtime(ctx, hcm.LiveStats)
	if err != nil {
		return inspect.Traffic{}, err
	}
	if enabled == "" { // also after a restart of Envoy
		r.since = time.Time{}
		if err := r.envoy.SetRuntime(ctx, hcm.LiveStats, "100"); err != nil {
			return inspect.Traffic{}, fmt.Errorf("start recording traffic: %w", err)
		}
	}
	now := time.Now()
	if r.since.IsZero() {
		r.since = now
		r.log.Info("recording traffic for aetherctl top")
	}
	traffic := convert(families)
	traffic.Since, traffic.Elapsed = r.since, now.Sub(r.since)
	return traffic, nil
}

// Run stops expired recordings until ctx is done.
func (r *Recorder) Run(ctx context.Context) error {
	ticker := time.NewTicker(checkInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-ticker.C:
			r.expire(ctx)
		}
	}
}

func (r *Recorder) expire(ctx context.Context) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.expires.IsZero() || time.Now().Before(r.expires) {
		return
	}
	if err := r.envoy.SetRuntime(ctx, hcm.LiveStats, ""); err != nil && !errors.Is(err, envoyadmin.ErrAbsent) {
		r.log.Debug("cannot stop recording traffic; will retry", logkey.Error, err)
		return
	}
	if !r.since.IsZero() {
		r.log.Info("stopped recording traffic for aetherctl top")
	}
	r.since, r.expires = time.Time{}, time.Time{}
}
