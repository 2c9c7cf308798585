package telemetry

import (
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"go.opentelemetry.io/otel"
	"golang.org/x/time/rate"

	"aether.io/aether/internal/process/logkey"
)

// Values of the signal label.
const (
	signalTraces  = "traces"
	signalLogs    = "logs"
	signalMetrics = "metrics"
)

// metrics records export results.
type metrics struct {
	exports      *prometheus.CounterVec
	failing      *prometheus.GaugeVec
	shuttingDown atomic.Bool // set during shutdown, when failures are not logged because they say nothing about the collector
}

func newMetrics(reg prometheus.Registerer) (*metrics, error) {
	m := &metrics{
		exports: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "aether_otlp_exports_total", Help: "Export requests to the OpenTelemetry Collector, by signal and result. The data in a failed request is lost.",
		}, []string{"signal", "result"}),
		failing: prometheus.NewGaugeVec(prometheus.GaugeOpts{
			Name: "aether_otlp_failing", Help: "1 if the most recent export to the OpenTelemetry Collector failed, otherwise 0.",
		}, []string{"signal"}),
	}
	if reg == nil {
		return m, nil
	}
	for _, c := range []prometheus.Collector{m.exports, m.failing} {
		if err := reg.Register(c); err != nil {
			return nil, fmt.Errorf("register telemetry metrics: %w", err)
		}
	}
	return m, nil
}

// resultRecorder returns a function that records the result of each export of a signal. It logs when failures
// start and stop. These log records are not exported, or each failure would trigger another export.
func (t *Telemetry) resultRecorder(signal string) func(error) {
	t.metrics.failing.WithLabelValues(signal).Set(0)
	var mu sync.Mutex // guards failing
	failing := false
	return func(err error) {
		mu.Lock()
		defer mu.Unlock()
		result, now := "sent", float64(0)
		if err != nil {
			result, now = "failed", 1
		}
		t.metrics.exports.WithLabelValues(signal, result).Inc()
		t.metrics.failing.WithLabelValues(signal).Set(now)
		if (err != nil) == failing || t.metrics.shuttingDown.Load() {
			return
		}
		failing = err != nil
		if failing {
			t.c.Log.Warn("telemetry cannot be exported and is dropped", logkey.Signal, signal, logkey.Endpoint, t.c.Endpoint, logkey.Error, err)
			return
		}
		t.c.Log.Info("telemetry is exported again", logkey.Signal, signal, logkey.Endpoint, t.c.Endpoint)
	}
}

// sdkErrorInterval is the minimum interval between log records for SDK errors.
const sdkErrorInterval = time.Minute

// logSDKErrors logs other SDK errors, such as a collector accepting only part of a request. It replaces the
// process-wide error handler.
func (t *Telemetry) logSDKErrors() {
	throttle := &rate.Sometimes{First: 1, Interval: sdkErrorInterval}
	otel.SetErrorHandler(otel.ErrorHandlerFunc(func(err error) {
		throttle.Do(func() { t.c.Log.Warn("OpenTelemetry SDK reported an error", logkey.Error, err) })
	}))
}
