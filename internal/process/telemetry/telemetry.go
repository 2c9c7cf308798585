// Package telemetry exports a process's own metrics, spans and logs to an OpenTelemetry Collector over
// one OTLP/gRPC connection. Metrics come from the Prometheus registry, so each is defined once. Logs
// come from the slog.Logger, which also still writes them locally. Spans cover calls between processes
// and work instrumented with a Tracer.
//
// An unreachable, slow or broken collector affects only telemetry: queues are bounded, each export has
// a deadline, and excess data is dropped. Export failures are logged locally when they start and stop.
package telemetry

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	promotel "go.opentelemetry.io/contrib/bridges/prometheus"
	"go.opentelemetry.io/otel/exporters/otlp/otlplog/otlploggrpc"
	"go.opentelemetry.io/otel/exporters/otlp/otlpmetric/otlpmetricgrpc"
	"go.opentelemetry.io/otel/exporters/otlp/otlptrace/otlptracegrpc"
	sdklog "go.opentelemetry.io/otel/sdk/log"
	sdkmetric "go.opentelemetry.io/otel/sdk/metric"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/trace"
	"go.opentelemetry.io/otel/trace/noop"
	"google.golang.org/grpc"
)

// Export limits. Records have a few short attributes, so full queues use only a few megabytes.
const (
	maxSpans      = 2048 // queue size; new spans are dropped when it is full
	maxRecords    = 2048 // queue size; the oldest records are dropped when it is full
	maxBatch      = 512  // spans or records per request; collectors accept up to 4 MiB
	maxAttributes = 32   // per span or record
	maxValue      = 2048 // bytes per attribute value
	// defaultTimeout bounds one export, including retries. Its data is then dropped.
	defaultTimeout = 10 * time.Second
	// defaultInterval separates metric exports, and batchInterval span and log exports.
	defaultInterval = 10 * time.Second
	batchInterval   = 2 * time.Second
)

// Config configures a Telemetry.
type Config struct {
	Service   string // required: the program's name
	Namespace string // release namespace, which distinguishes releases in a cluster; optional
	Version   string // the program's version

	Endpoint   string // collector's host:port; empty disables all export
	TLS        bool   // if false, telemetry is sent in plaintext
	ServerName string // name to verify in the collector's certificate; defaults to the endpoint's host
	// CustomCA verifies the collector with the CA certificates from [Telemetry.SetCASource] instead of
	// the system roots.
	CustomCA bool

	Metrics    prometheus.Gatherer // nil disables metric export
	Logs       bool                // whether LogHandler exports
	Traces     bool
	SampleRate float64       // fraction of locally started traces to export, 0..1
	Interval   time.Duration // between metric exports; defaults to 10s
	Timeout    time.Duration // per export, including retries; defaults to 10s

	Log        *slog.Logger          // logs export failures and must not itself export; optional
	Registerer prometheus.Registerer // registers metrics about exports; optional
}

// Telemetry holds the exporters of one process. It is safe for concurrent use.
type Telemetry struct {
	c       Config
	conn    *grpc.ClientConn // nil if export is disabled
	ca      *deferredCA
	metrics *metrics
	alias   atomic.Pointer[Alias]
	random  string // instance ID outside a pod
	tracer  trace.TracerProvider
	logs    *sdklog.LoggerProvider // nil if log export is disabled
	stops   []func(context.Context) error
	stopped chan struct{} // closed when Shutdown stops waiting for exports
	closing sync.Once     // closes stopped
}

// New creates the exporters and starts their goroutines, which run until Shutdown. It connects in the
// background once there is something to send.
func New(c Config) (*Telemetry, error) {
	if c.Service == "" {
		return nil, errors.New("telemetry: service name is required")
	}
	if c.SampleRate < 0 || c.SampleRate > 1 {
		return nil, fmt.Errorf("telemetry: the sample rate %g is not in 0..1", c.SampleRate)
	}
	if c.Interval <= 0 {
		c.Interval = defaultInterval
	}
	if c.Timeout <= 0 {
		c.Timeout = defaultTimeout
	}
	if c.Log == nil {
		c.Log = slog.New(slog.DiscardHandler)
	}
	t := &Telemetry{c: c, ca: &deferredCA{}, random: rand.Text(), stopped: make(chan struct{}), tracer: noop.NewTracerProvider()}
	if c.Endpoint == "" || c.Metrics == nil && !c.Logs && !c.Traces {
		return t, nil
	}
	var err error
	if t.metrics, err = newMetrics(c.Registerer); err != nil {
		return nil, err
	}
	if t.conn, err = t.dial(); err != nil {
		return nil, fmt.Errorf("telemetry: endpoint %s: %w", c.Endpoint, err)
	}
	t.logSDKErrors()
	for _, setup := range []func(context.Context) error{t.exportTraces, t.exportLogs, t.exportMetrics} {
		if err := setup(context.Background()); err != nil {
			return nil, errors.Join(fmt.Errorf("telemetry: %w", err), t.Shutdown(context.Background()))
		}
	}
	return t, nil
}

func (t *Telemetry) exportTraces(ctx context.Context) error {
	if !t.c.Traces {
		return nil
	}
	exporter, err := otlptracegrpc.New(ctx, otlptracegrpc.WithGRPCConn(t.conn), otlptracegrpc.WithTimeout(t.c.Timeout),
		otlptracegrpc.WithRetry(otlptracegrpc.RetryConfig(t.retry())))
	if err != nil {
		return err
	}
	limits := sdktrace.NewSpanLimits()
	limits.AttributeCountLimit, limits.AttributeValueLengthLimit, limits.EventCountLimit, limits.LinkCountLimit = maxAttributes, maxValue, 8, 8
	provider := sdktrace.NewTracerProvider(
		sdktrace.WithResource(t.resource()), sdktrace.WithRawSpanLimits(limits), sdktrace.WithSampler(sampler(t.c.SampleRate)),
		sdktrace.WithBatcher(spanExporter{exporter, attempt{t.stopped, t.resultRecorder(signalTraces)}}, sdktrace.WithMaxQueueSize(maxSpans), sdktrace.WithMaxExportBatchSize(maxBatch),
			sdktrace.WithBatchTimeout(batchInterval), sdktrace.WithExportTimeout(t.c.Timeout)),
	)
	t.tracer = provider
	t.stops = append(t.stops, provider.Shutdown)
	return nil
}

func (t *Telemetry) exportLogs(ctx context.Context) error {
	if !t.c.Logs {
		return nil
	}
	exporter, err := otlploggrpc.New(ctx, otlploggrpc.WithGRPCConn(t.conn), otlploggrpc.WithTimeout(t.c.Timeout),
		otlploggrpc.WithRetry(otlploggrpc.RetryConfig(t.retry())))
	if err != nil {
		return err
	}
	t.logs = sdklog.NewLoggerProvider(
		sdklog.WithResource(t.resource()), sdklog.WithAttributeCountLimit(maxAttributes), sdklog.WithAttributeValueLengthLimit(maxValue),
		sdklog.WithProcessor(sdklog.NewBatchProcessor(logExporter{exporter, attempt{t.stopped, t.resultRecorder(signalLogs)}}, sdklog.WithMaxQueueSize(maxRecords),
			sdklog.WithExportMaxBatchSize(maxBatch), sdklog.WithExportInterval(batchInterval), sdklog.WithExportTimeout(t.c.Timeout))),
	)
	t.stops = append(t.stops, t.logs.Shutdown)
	return nil
}

func (t *Telemetry) exportMetrics(ctx context.Context) error {
	if t.c.Metrics == nil {
		return nil
	}
	exporter, err := otlpmetricgrpc.New(ctx, otlpmetricgrpc.WithGRPCConn(t.conn), otlpmetricgrpc.WithTimeout(t.c.Timeout),
		otlpmetricgrpc.WithRetry(otlpmetricgrpc.RetryConfig(t.retry())))
	if err != nil {
		return err
	}
	provider := sdkmetric.NewMeterProvider(
		sdkmetric.WithResource(t.resource()),
		sdkmetric.WithReader(sdkmetric.NewPeriodicReader(metricExporter{aliasExporter{exporter, &t.alias}, attempt{t.stopped, t.resultRecorder(signalMetrics)}}, sdkmetric.WithInterval(t.c.Interval),
			sdkmetric.WithTimeout(t.c.Timeout), sdkmetric.WithProducer(promotel.NewMetricProducer(promotel.WithGatherer(t.c.Metrics))))),
	)
	t.stops = append(t.stops, provider.Shutdown)
	return nil
}

// Shutdown flushes queued telemetry until ctx is done and drops the rest. Telemetry recorded
// afterwards is also dropped.
func (t *Telemetry) Shutdown(ctx context.Context) error {
	if t.conn == nil {
		return nil
	}
	t.metrics.shuttingDown.Store(true)
	errs := make([]error, len(t.stops)+1)
	var all sync.WaitGroup
	for i, stop := range t.stops { // in parallel, because they share one connection and one deadline
		all.Go(func() { errs[i] = stop(ctx) })
	}
	all.Wait()
	t.closing.Do(func() { close(t.stopped) })
	errs[len(t.stops)] = t.conn.Close()
	return errors.Join(errs...)
}
