package telemetry

import (
	"context"
	"sync/atomic"

	sdkmetric "go.opentelemetry.io/otel/sdk/metric"
	"go.opentelemetry.io/otel/sdk/metric/metricdata"
	sdkresource "go.opentelemetry.io/otel/sdk/resource"
	semconv "go.opentelemetry.io/otel/semconv/v1.43.0"
)

// Alias lists the metrics that a process counts for another service in its pod.
type Alias struct {
	Service string            // the value of service.name
	Names   map[string]string // the OTLP names, by Prometheus name
}

// SetAlias exports some metrics with the names and the resource of another service.
func (t *Telemetry) SetAlias(a Alias) { t.alias.Store(&a) }

// aliasExporter sends the metrics of an Alias in a second request.
type aliasExporter struct {
	sdkmetric.Exporter
	alias *atomic.Pointer[Alias]
}

func (e aliasExporter) Export(ctx context.Context, all *metricdata.ResourceMetrics) error {
	alias := e.alias.Load()
	if alias == nil {
		return e.Exporter.Export(ctx, all)
	}
	own, renamed := alias.split(all.ScopeMetrics)
	err := e.Exporter.Export(ctx, &metricdata.ResourceMetrics{Resource: all.Resource, ScopeMetrics: own})
	if err != nil || len(renamed) == 0 {
		return err
	}
	attributes := append(sdkresource.Environment().Attributes(), semconv.ServiceName(alias.Service))
	return e.Exporter.Export(ctx, &metricdata.ResourceMetrics{Resource: sdkresource.NewSchemaless(attributes...), ScopeMetrics: []metricdata.ScopeMetrics{{Metrics: renamed}}})
}

func (a Alias) split(scopes []metricdata.ScopeMetrics) (own []metricdata.ScopeMetrics, renamed []metricdata.Metrics) {
	for _, scope := range scopes {
		rest := metricdata.ScopeMetrics{Scope: scope.Scope}
		for _, m := range scope.Metrics {
			if name, listed := a.Names[m.Name]; listed {
				renamed = append(renamed, metricdata.Metrics{Name: name, Data: m.Data}) // a description could conflict with that service's
			} else {
				rest.Metrics = append(rest.Metrics, m)
			}
		}
		own = append(own, rest)
	}
	return own, renamed
}
