package pressure

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"

	"aether.io/aether/test/framework/must"
)

const mib = 1 << 20

var defaults = Limits{Memory: 949 * mib, Heap: 715 * mib, ShareFactor: 4, Connections: 50_000, Sockets: 85_000}

func TestSocketsAreListedOnlyAfterGrowth(t *testing.T) {
	m := &Monitor{c: Config{Limits: defaults}, now: gauges{heap: 100 * mib, kernel: 10 * mib, sockets: 1000}}
	expect := func(when string, listed bool) {
		t.Helper()
		if got := defaults.SafeFor(m.bound()) < 0; got != listed {
			t.Errorf("%s: listed is %t", when, got)
		}
	}
	expect("on an ordinary node", false)
	m.now.kernel = 2000 * mib
	expect("with large buffers on the node", true)
	m.lowest, m.measured = m.now, Usage{Heap: m.now.heap}
	expect("after they turned out to be those of other processes", false)
	m.now.kernel += 800 * mib
	expect("after further growth", true)
}

func TestEnvoyIsAskedOnlyIfItsHeapMayHaveGrown(t *testing.T) {
	const heap = 50 * mib
	for name, tt := range map[string]struct {
		allocated, cached, buffers, sockets int64
		noCounter, silent, stale, asked     bool
	}{
		"idle node":              {},
		"small allocations":      {allocated: 50 * mib, cached: 10 * mib},
		"large allocations":      {allocated: 200 * mib, asked: true},
		"large free heap":        {cached: 200 * mib, asked: true},
		"full socket buffers":    {buffers: 900 * mib, asked: true},
		"many sockets":           {sockets: 60_000, asked: true},
		"kernel without counter": {noCounter: true, asked: true},
		"Envoy did not answer":   {silent: true, asked: true},
		"metrics are due":        {stale: true, asked: true},
	} {
		t.Run(name, func(t *testing.T) {
			calls := 0
			m := must.Get(New(Config{
				Heap: func(context.Context) (int64, int64, error) {
					calls++
					if tt.silent {
						return 0, 0, context.DeadlineExceeded
					}
					return heap, heap + tt.cached, nil
				},
				Relieve: func(_ context.Context, u Usage) (Usage, error) { return u, nil },
				Limits:  defaults, Refresh: time.Hour, Registerer: prometheus.NewRegistry(),
			}))(t)
			defer m.node.close()
			m.node.sockstat.path, m.node.vmstat.path = filepath.Join(t.TempDir(), "sockstat"), filepath.Join(t.TempDir(), "vmstat")
			check := func(allocated, buffers, sockets int64) time.Duration {
				page := int64(os.Getpagesize())
				tcp := fmt.Appendf(nil, "\nTCP: inuse 0 orphan 0 tw 0 alloc %d mem %d\n", sockets, buffers/page)
				must.NoError(t, os.WriteFile(m.node.sockstat.path, tcp, 0o600))
				if !tt.noCounter {
					zones := fmt.Appendf(nil, "pgalloc_dma 7\npgalloc_normal %d\npgalloc_movable 0\npgfree 9\n", allocated/page)
					must.NoError(t, os.WriteFile(m.node.vmstat.path, zones, 0o600))
				}
				return must.Get(m.check(t.Context()))(t)
			}
			check(0, 0, 0)
			if tt.stale {
				m.c.Refresh = 0
			}
			wait := check(tt.allocated, tt.buffers, tt.sockets)
			if asked := calls == 2; asked != tt.asked {
				t.Fatalf("asked is %t", asked)
			}
			growth := tt.allocated + tt.cached
			if worst := defaults.SafeFor(Usage{Heap: heap + growth, Heaviest: growth}); !tt.asked && wait > worst {
				t.Errorf("the next check is in %v, but the limit could be exceeded in %v", wait, worst)
			}
		})
	}
}

func TestAFailureIsReportedUntilAMeasurementSucceeds(t *testing.T) {
	var result error
	m, err := New(Config{
		Relieve: func(_ context.Context, u Usage) (Usage, error) { return u, result },
		Refresh: time.Hour, Log: slog.New(slog.DiscardHandler), Registerer: prometheus.NewRegistry(),
	})
	must.NoError(t, err)
	for _, result = range []error{errors.ErrUnsupported, errors.ErrUnsupported, nil} {
		_, err := m.check(t.Context())
		m.report(err)
		var failed dto.Metric
		must.NoError(t, m.failed.Write(&failed))
		if got := failed.GetGauge().GetValue(); (got == 1) != (result != nil) {
			t.Errorf("after the result %v, the metric is %v", result, got)
		}
	}
}
