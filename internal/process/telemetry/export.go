package telemetry

import (
	"context"

	sdklog "go.opentelemetry.io/otel/sdk/log"
	sdkmetric "go.opentelemetry.io/otel/sdk/metric"
	"go.opentelemetry.io/otel/sdk/metric/metricdata"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"
)

// These wrappers report each export's result to this package and hide it from the SDK. The SDK would
// pass failures to a process-wide handler and never report recovery.

// attempt runs an export and cancels it once Shutdown stops waiting. The SDK would otherwise keep
// draining its queue after shutdown.
type attempt struct {
	stopped <-chan struct{}
	report  func(error)
}

func (a attempt) run(ctx context.Context, export func(context.Context) error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go func() { // exits when the export returns
		select {
		case <-a.stopped:
			cancel()
		case <-ctx.Done():
		}
	}()
	a.report(export(ctx))
}

type spanExporter struct {
	sdktrace.SpanExporter
	attempt
}

// ExportSpans implements sdktrace.SpanExporter.
func (e spanExporter) ExportSpans(ctx context.Context, list []sdktrace.ReadOnlySpan) error {
	e.run(ctx, func(ctx context.Context) error { return e.SpanExporter.ExportSpans(ctx, list) })
	return nil
}

type logExporter struct {
	sdklog.Exporter
	attempt
}

// Export implements sdklog.Exporter.
func (e logExporter) Export(ctx context.Context, list []sdklog.Record) error {
	e.run(ctx, func(ctx context.Context) error { return e.Exporter.Export(ctx, list) })
	return nil
}

type metricExporter struct {
	sdkmetric.Exporter
	attempt
}

// Export implements sdkmetric.Exporter.
func (e metricExporter) Export(ctx context.Context, all *metricdata.ResourceMetrics) error {
	e.run(ctx, func(ctx context.Context) error { return e.Exporter.Export(ctx, all) })
	return nil
}
