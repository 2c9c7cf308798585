// Package limitstore counts shared rate limits in Valkey or Redis (ADR 0099). Its settings are a resource from the
// controller. After a failed call, requests skip the server until a probe succeeds. The result of the probes is a
// check of the proxy.
package limitstore

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/redis/go-redis/v9/logging"

	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/process/run"
	"aether.io/aether/internal/proxy/ratelimit"
)

const probeInterval = time.Second

// Config configures a Store. All fields are required.
type Config struct {
	// Settings returns the resource of a traffic.LimitStore, or nil while the proxy has no shared limits.
	Settings   func() *resource.Resource
	Log        *slog.Logger
	Registerer prometheus.Registerer
}

// Store is safe for concurrent use.
type Store struct {
	config  Config
	failing prometheus.Gauge
	changed run.Signal
	// active is nil while requests skip the server.
	active atomic.Pointer[client]

	mu    sync.Mutex // It guards check and the writes to active.
	check fleet.Check
}

// New returns a Store that connects once it runs.
func New(c Config) (*Store, error) {
	s := &Store{config: c, changed: run.NewSignal(), failing: prometheus.NewGauge(prometheus.GaugeOpts{
		Name: "aether_rate_limit_store_failing", Help: "1 while the proxy counts shared rate limits alone because it cannot use their store, otherwise 0.",
	})}
	err := c.Registerer.Register(s.failing)
	if err != nil {
		return nil, fmt.Errorf("rate limit store: %w", err)
	}
	return s, nil
}

// Take implements [ratelimit.SharedStore].
func (s *Store) Take(ctx context.Context, buckets []ratelimit.Bucket) ratelimit.Shortage {
	c := s.active.Load()
	if c == nil {
		return ratelimit.Shortage{}
	}
	// A canceled request must not count as a failure of the server.
	shortage, err := c.take(context.WithoutCancel(ctx), c.settings.Timeout, buckets)
	if err != nil {
		s.replace(c, nil, err)
	}
	return shortage
}

// Run applies new settings and probes the server until ctx is done.
func (s *Store) Run(ctx context.Context) error {
	logging.Disable() // The library would print every failed attempt to stderr.
	defer func() { s.active.Swap(nil).close() }()
	return run.Loop(ctx, nil, func(ctx context.Context) time.Time {
		s.refresh(ctx)
		return time.Now().Add(probeInterval)
	})
}

// refresh probes the server. Requests keep the old client until the one for new settings has a result.
func (s *Store) refresh(ctx context.Context) {
	old, settings := s.active.Load(), s.config.Settings()
	if settings == nil {
		s.replace(old, nil, nil)
		return
	}
	var err error
	next := old
	if old == nil || old.version.Hash != settings.Hash {
		next, err = connect(ctx, settings)
	}
	if err == nil {
		err = next.probe(ctx, next.settings.Timeout)
	}
	switch {
	case err == nil:
		s.replace(old, next, nil)
	case ctx.Err() == nil:
		s.replace(old, nil, err)
	}
	if s.active.Load() != next {
		next.close()
	}
}

// replace changes the active client and the check. It ignores the result of a client that is no longer active.
func (s *Store) replace(old, next *client, failure error) {
	check := fleet.Check{Name: fleet.CheckRateLimitStore, Since: time.Now()}
	switch {
	case failure != nil:
		check.State = fleet.CheckFailed
		check.Reason = reason(failure)
	case next != nil:
		check.State = fleet.CheckOK
	}
	if old != next {
		defer old.close()
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.active.Load() == old {
		s.active.Store(next)
		s.report(check)
	}
}

// report publishes a check that has changed. The caller holds mu.
func (s *Store) report(check fleet.Check) {
	if check.State == s.check.State && check.Reason == s.check.Reason {
		return
	}
	s.check = check
	s.changed.Send()
	if check.State == fleet.CheckFailed {
		s.failing.Set(1)
		s.config.Log.Warn("cannot use the rate limit store; this proxy counts shared limits alone", logkey.Reason, check.Reason)
		return
	}
	s.failing.Set(0)
	if check.State == fleet.CheckOK {
		s.config.Log.Info("connected to the rate limit store")
	}
}

// Checks returns the store's check, or nothing while the proxy has no shared limits.
func (s *Store) Checks() []fleet.Check {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.check.State == "" {
		return nil
	}
	return []fleet.Check{s.check}
}

// Observe returns a channel that signals changes of Checks to a single reader.
func (s *Store) Observe() <-chan struct{} { return s.changed }
