package exporthealth

import (
	"context"
	"errors"
	"maps"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"aether.io/aether/internal/model/fleet"
)

// envoy is a fake Envoy with settable statistics.
type envoy struct {
	mu        sync.Mutex // guards the fields below
	exporting bool
	stats     map[string]uint64
	err       error
	polls     int
}

func (e *envoy) exports() bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.exporting
}

func (e *envoy) set(change func()) {
	e.mu.Lock()
	defer e.mu.Unlock()
	change()
}

func (e *envoy) Counters(context.Context, string) (map[string]uint64, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.polls++
	return e.stats, e.err
}

func TestWatchReportsExportHealth(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := &envoy{}
		w, err := New(Config{Envoy: e, Exporting: e.exports})
		if err != nil {
			t.Fatal(err)
		}
		done := make(chan error, 1)
		ctx, stop := context.WithCancel(t.Context())
		go func() { done <- w.Run(ctx) }()
		state := func() string {
			t.Helper()
			synctest.Wait()
			list := w.Checks()
			if len(list) == 0 {
				return ""
			}
			return list[0].State + " " + list[0].Reason
		}
		// step increases a counter by n before each poll.
		step := func(polls int, name string, n uint64) {
			for range polls {
				e.set(func() {
					e.stats = maps.Clone(e.stats)
					if e.stats == nil {
						e.stats = map[string]uint64{}
					}
					e.stats[name] += n
				})
				time.Sleep(DefaultInterval) // fake clock
				synctest.Wait()
			}
		}
		const sent, failed = "cluster.aether-otel.endpoint.10.0.0.1_4317.rq_success", "cluster.aether-otel.upstream_cx_none_healthy"

		step(3, sent, 1)
		if got := state(); got != "" || e.polls != 0 {
			t.Errorf("without a collector: check %q after %d polls", got, e.polls)
		}
		e.set(func() { e.exporting = true })
		step(1, sent, 1)
		if got := state(); got != "" {
			t.Errorf("after the baseline poll: check %q", got)
		}
		step(1, sent, 1)
		if got := state(); got != fleet.CheckOK+" " {
			t.Errorf("after a successful export: check %q", got)
		}
		const unreachable = fleet.CheckFailed + " CollectorUnreachable: the collector's name does not resolve"
		step(3, failed, 2)
		if got := state(); got != unreachable {
			t.Errorf("after failed exports: check %q", got)
		}
		since := w.Checks()[0].Since
		e.set(func() { e.err = errors.New("no Envoy") })
		step(5, sent, 1)
		if got := state(); got != unreachable || !w.Checks()[0].Since.Equal(since) {
			t.Errorf("while Envoy is down: check %q since %s, want since %s", got, w.Checks()[0].Since, since)
		}
		e.set(func() { e.err, e.stats = nil, nil }) // Envoy restarted, so its counters are reset
		step(4, sent, 3)
		if got := state(); got != fleet.CheckOK+" " {
			t.Errorf("after recovery: check %q", got)
		}
		e.set(func() { e.exporting = false })
		step(1, sent, 1)
		if got := state(); got != "" {
			t.Errorf("after the collector was removed: check %q", got)
		}
		stop()
		if err := <-done; err != nil {
			t.Error(err)
		}
	})
}

func TestMetricsOnlyFailureIsLabeled(t *testing.T) {
	now := time.Unix(100, 0)
	c := checkOf(&detector{state: good, since: now}, &detector{state: bad, since: now.Add(time.Second), cause: counts{errored: 1}.cause()})
	if c.State != fleet.CheckFailed || c.Reason != "CollectorRefuses: the collector returns errors (only Envoy's metrics are affected, not access logs or traces)" || c.Since.Unix() != 101 {
		t.Errorf("%+v", c)
	}
}

func TestOutcomeOfDroppedLogsAndRareErrors(t *testing.T) {
	if got := (counts{succeeded: 10, droppedLogs: 3}).outcome(); got != bad {
		t.Errorf("outcome with dropped log records = %d, want bad", got)
	}
	if got := (counts{succeeded: 90, errored: 10}).outcome(); got != good {
		t.Errorf("outcome with one failure in ten = %d, want good", got)
	}
}
