package telemetry

import (
	"net/http"

	"go.opentelemetry.io/contrib/instrumentation/google.golang.org/grpc/otelgrpc"
	"go.opentelemetry.io/contrib/instrumentation/net/http/otelhttp"
	metricnoop "go.opentelemetry.io/otel/metric/noop"
	"go.opentelemetry.io/otel/propagation"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/trace"
	"golang.org/x/time/rate"
	"google.golang.org/grpc/stats"
)

// propagator carries only the trace context. Baggage is excluded because peers control its content.
var propagator = propagation.TraceContext{}

// Tracer returns a tracer for the named component. It does nothing if trace export is off.
func (t *Telemetry) Tracer(part string) trace.Tracer { return t.tracer.Tracer(part) }

// CallSpans returns a gRPC stats handler that records a client or server span for each call.
func (t *Telemetry) CallSpans(kind trace.SpanKind) stats.Handler {
	options := []otelgrpc.Option{
		otelgrpc.WithTracerProvider(t.tracer), otelgrpc.WithPropagators(propagator), otelgrpc.WithMeterProvider(metricnoop.NewMeterProvider()),
	}
	if kind == trace.SpanKindServer {
		return otelgrpc.NewServerHandler(options...)
	}
	return otelgrpc.NewClientHandler(options...)
}

// HTTP returns middleware that records a span with the given name for each request.
func (t *Telemetry) HTTP(name string) func(http.Handler) http.Handler {
	return func(h http.Handler) http.Handler {
		return otelhttp.NewHandler(h, name, otelhttp.WithTracerProvider(t.tracer), otelhttp.WithPropagators(propagator),
			otelhttp.WithMeterProvider(metricnoop.NewMeterProvider()),
			otelhttp.WithSpanNameFormatter(func(operation string, _ *http.Request) string { return operation }))
	}
}

// Rate limit for traces sampled at a peer's request. The peer may not be authenticated yet and must
// not be able to fill the span queue.
const (
	remoteSampleRate  = 100
	remoteSampleBurst = 200
)

// sampler samples the fraction r of locally started traces. Other spans follow their parent's
// decision, subject to a rate limit if the parent is remote.
func sampler(r float64) sdktrace.Sampler {
	return sdktrace.ParentBased(sdktrace.TraceIDRatioBased(r),
		sdktrace.WithRemoteParentSampled(rateLimitedSampler{rate.NewLimiter(remoteSampleRate, remoteSampleBurst)}))
}

// rateLimitedSampler samples every span that its rate limit allows.
type rateLimitedSampler struct{ limit *rate.Limiter }

// ShouldSample implements sdktrace.Sampler.
func (b rateLimitedSampler) ShouldSample(p sdktrace.SamplingParameters) sdktrace.SamplingResult {
	if !b.limit.Allow() {
		return sdktrace.NeverSample().ShouldSample(p)
	}
	return sdktrace.AlwaysSample().ShouldSample(p)
}

// Description implements sdktrace.Sampler.
func (b rateLimitedSampler) Description() string { return "Bounded" }
