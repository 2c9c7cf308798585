package server

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"aether.io/aether/internal/model/snapshot"
	"aether.io/aether/internal/process/backoff"
	"aether.io/aether/internal/process/logkey"
)

const (
	// defaultRevisionGrace is how long a proxy must keep being rejected before it is reported. It is
	// normal for controller replicas to differ by a few seconds.
	defaultRevisionGrace = 30 * time.Second
	// revisionRetention is how long a proxy is tracked after its last attempt. Proxies retry within
	// backoff.Ceiling, so by then it has connected to another replica or no longer exists.
	revisionRetention = 4 * backoff.Ceiling
	// revisionCheckInterval is how often the list of reported proxies is recomputed.
	revisionCheckInterval = 5 * time.Second
	// maxTrackedProxies bounds memory use. Additional proxies are ignored.
	maxTrackedProxies = 10_000
)

// RevisionMonitorConfig configures a RevisionMonitor.
type RevisionMonitorConfig struct {
	GracePeriod time.Duration // how long a proxy must keep being rejected before it is reported; default 30s
	// OnChange is called with the sorted IDs of the affected proxies whenever that list, initially
	// empty, changes. It is required and must not block.
	OnChange   func(ids []string)
	Help       string       // suggested fix, included in the log message
	Log        *slog.Logger // optional
	Registerer prometheus.Registerer
}

// RevisionMonitor reports proxies whose subscriptions keep being rejected because they have a newer
// revision than this controller. It is safe for concurrent use.
//
// A brief difference means that this replica lags behind another. A lasting one means that the API
// server's history was rolled back, for example by an etcd restore. The proxies then receive no
// updates until the epoch is raised (ADR 0024).
type RevisionMonitor struct {
	c RevisionMonitorConfig

	mu       sync.Mutex // guards the fields below
	seen     map[string]rejectionPeriod
	reported []string // IDs last passed to OnChange
}

// rejectionPeriod holds the times at which a proxy was first and last rejected.
type rejectionPeriod struct{ first, last time.Time }

// NewRevisionMonitor validates c and registers the monitor's metric. Call Run to start it.
func NewRevisionMonitor(c RevisionMonitorConfig) (*RevisionMonitor, error) {
	if c.OnChange == nil {
		return nil, errors.New("revision monitor: OnChange is required")
	}
	if c.GracePeriod == 0 {
		c.GracePeriod = defaultRevisionGrace
	}
	if c.Log == nil {
		c.Log = slog.New(slog.DiscardHandler)
	}
	m := &RevisionMonitor{c: c, seen: map[string]rejectionPeriod{}}
	if c.Registerer != nil {
		if err := c.Registerer.Register(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "coxswain_discovery_clients_ahead", Help: "Proxies that receive no updates because they persistently have newer configuration than this controller.",
		}, func() float64 { return float64(m.count()) })); err != nil {
			return nil, err
		}
	}
	return m, nil
}

func (m *RevisionMonitor) count() int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return len(m.reported)
}

// Record records the result of a proxy's subscription attempt. A nil error means success.
func (m *RevisionMonitor) Record(id string, err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if err == nil {
		delete(m.seen, id)
		return
	}
	if !errors.Is(err, snapshot.ErrBehind) {
		return
	}
	now := time.Now()
	s, known := m.seen[id]
	switch {
	case !known && len(m.seen) >= maxTrackedProxies:
		return
	case !known:
		s.first = now
	}
	s.last = now
	m.seen[id] = s
}

// Run periodically reports the proxies with a newer revision until ctx is done.
func (m *RevisionMonitor) Run(ctx context.Context) error {
	tick := time.NewTicker(revisionCheckInterval)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-tick.C:
			m.check(time.Now())
		}
	}
}

func (m *RevisionMonitor) check(now time.Time) {
	m.mu.Lock()
	defer m.mu.Unlock()
	maps.DeleteFunc(m.seen, func(_ string, s rejectionPeriod) bool { return now.Sub(s.last) > revisionRetention })
	var ids []string
	for id, s := range m.seen {
		if s.last.Sub(s.first) >= m.c.GracePeriod {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	if slices.Equal(ids, m.reported) {
		return
	}
	switch before := m.reported; {
	case len(before) == 0:
		m.c.Log.Warn("proxies have newer configuration than this controller and receive no updates from it", logkey.Count, len(ids), logkey.NodeID, ids[0], logkey.Reason, m.c.Help)
	case len(ids) == 0:
		m.c.Log.Info("proxies no longer have newer configuration than this controller")
	}
	m.reported = ids
	m.c.OnChange(slices.Clone(ids))
}
