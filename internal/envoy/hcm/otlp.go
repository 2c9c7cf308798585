package hcm

import (
	"maps"
	"slices"
	"time"

	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	otelv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/access_loggers/open_telemetry/v3"
	detectorv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/tracers/opentelemetry/resource_detectors/v3"
	commonv1 "go.opentelemetry.io/proto/otlp/common/v1"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"aether.io/aether/internal/envoy/wire"
)

const (
	// A worker flushes its log records when they reach this size in bytes, or after this interval.
	logBuffer = 16 << 10
	logWait   = time.Second
)

// otlpLog returns a logger that exports to the collector. Records that cannot be sent are dropped and
// counted.
func (t telemetry) otlpLog(p *wire.Packer) *otelv3.OpenTelemetryAccessLogConfig {
	attributes := maps.Clone(t.attributes)
	maps.Copy(attributes, t.headers)
	return &otelv3.OpenTelemetryAccessLogConfig{
		GrpcService:          collector(),
		LogName:              t.logName,
		StatPrefix:           statPrefix(t.logName) + ".",
		BufferFlushInterval:  durationpb.New(logWait),
		BufferSizeBytes:      wrapperspb.UInt32(logBuffer),
		DisableBuiltinLabels: true,
		ResourceAttributes:   keyValues(map[string]string{"service.name": t.service}),
		ResourceDetectors:    t.detectors(p),
		Body:                 text(t.logBody),
		Attributes:           keyValues(attributes),
	}
}

// collector returns the gRPC service for log and trace export. The request timeout is set on its
// cluster, because Envoy's loggers and tracers do not apply one.
func collector() *corev3.GrpcService {
	return &corev3.GrpcService{
		TargetSpecifier: &corev3.GrpcService_EnvoyGrpc_{
			EnvoyGrpc: &corev3.GrpcService_EnvoyGrpc{ClusterName: wire.CollectorCluster, SkipEnvoyHeaders: true},
		},
	}
}

// detectors returns the OpenTelemetry resource detectors. They add the service's namespace, and the
// pod attributes from OTEL_RESOURCE_ATTRIBUTES in Envoy's environment.
func (t telemetry) detectors(p *wire.Packer) []*corev3.TypedExtensionConfig {
	return []*corev3.TypedExtensionConfig{
		p.Extension("envoy.tracers.opentelemetry.resource_detectors.static_config",
			&detectorv3.StaticConfigResourceDetectorConfig{Attributes: map[string]string{"service.namespace": t.namespace}}),
		p.Extension("envoy.tracers.opentelemetry.resource_detectors.environment", &detectorv3.EnvironmentResourceDetectorConfig{}),
	}
}

func keyValues(attrs map[string]string) *commonv1.KeyValueList {
	list := &commonv1.KeyValueList{}
	for _, key := range slices.Sorted(maps.Keys(attrs)) {
		list.Values = append(list.Values, &commonv1.KeyValue{Key: key, Value: text(attrs[key])})
	}
	return list
}

func text(s string) *commonv1.AnyValue {
	return &commonv1.AnyValue{Value: &commonv1.AnyValue_StringValue{StringValue: s}}
}
