package pressure

import (
	"context"
	"errors"
	"log/slog"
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
