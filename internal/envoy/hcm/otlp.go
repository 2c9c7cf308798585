package hcm

import (
	"maps"
	"slices"
	"strconv"
	"strings"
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

// attributes returns the request attributes of log records and spans. Names follow the OpenTelemetry
// semantic conventions where possible. The path omits the query string, as in the file log. Envoy
// exports all values as strings, including numbers.
func (c Config) attributes() map[string]string {
	attrs := map[string]string{
		"http.request.method":        "%REQ(:METHOD)%",
		"http.response.status_code":  "%RESPONSE_CODE%",
		"http.request.body.size":     "%BYTES_RECEIVED%",
		"http.response.body.size":    "%BYTES_SENT%",
		"url.scheme":                 "%REQ(:SCHEME)%",
		"url.path":                   "%PATH(NQ:ORIG_OR_PATH)%",
		"server.address":             "%REQ(:AUTHORITY)%",
		"client.address":             "%DOWNSTREAM_REMOTE_ADDRESS_WITHOUT_PORT%",
		"user_agent.original":        "%REQ(USER-AGENT)%",
		"network.protocol.name":      "http",
		"network.protocol.version":   protocolVersion,
		"network.peer.address":       "%DOWNSTREAM_DIRECT_REMOTE_ADDRESS_WITHOUT_PORT%",
		"rpc.response.status_code":   "%GRPC_STATUS(SNAKE_STRING)%",
		"tls.protocol.version":       "%DOWNSTREAM_TLS_VERSION%",
		"tls.client.server_name":     "%REQUESTED_SERVER_NAME%",
		"aether.table":               c.Table,
		"aether.route":               "%ROUTE_NAME%",
		"aether.request_id":          "%REQ(X-REQUEST-ID)%",
		"aether.duration_ms":         "%DURATION%",
		"envoy.response_flags":       "%RESPONSE_FLAGS%",
		"envoy.response_code_detail": "%RESPONSE_CODE_DETAILS%",
		"envoy.upstream_cluster":     "%UPSTREAM_CLUSTER%",
		"envoy.upstream_host":        "%UPSTREAM_HOST%",
		"envoy.upstream_failure":     "%UPSTREAM_TRANSPORT_FAILURE_REASON%",
	}
	if c.Port != 0 {
		attrs["server.port"] = strconv.FormatUint(uint64(c.Port), 10)
	}
	return attrs
}

// protocolVersion formats the HTTP version without the "HTTP/" prefix, as the semantic conventions
// require.
const protocolVersion = `%CEL(request.protocol == 'HTTP/2' ? '2' : request.protocol == 'HTTP/3' ? '3' : request.protocol == 'HTTP/1.0' ? '1.0' : '1.1')%`

// service returns the namespace and name of the table's Gateway, which is reported as the
// OpenTelemetry service.
func (c Config) service() (namespace, name string) {
	namespace, name, _ = strings.Cut(c.Table, "/")
	name, _, _ = strings.Cut(name, "/")
	return namespace, name
}

// otlpLog returns a logger that exports to the collector. Records that cannot be sent are dropped and
// counted.
func (c Config) otlpLog() (*otelv3.OpenTelemetryAccessLogConfig, error) {
	detectors, err := c.detectors()
	if err != nil {
		return nil, err
	}
	_, name := c.service()
	return &otelv3.OpenTelemetryAccessLogConfig{
		GrpcService:          collector(),
		LogName:              c.Table,
		StatPrefix:           statPrefix(c.Table) + ".",
		BufferFlushInterval:  durationpb.New(logWait),
		BufferSizeBytes:      wrapperspb.UInt32(logBuffer),
		DisableBuiltinLabels: true,
		ResourceAttributes:   keyValues(map[string]string{"service.name": name}),
		ResourceDetectors:    detectors,
		Body:                 text("%REQ(:METHOD)% %PATH(NQ:ORIG_OR_PATH)% %RESPONSE_CODE%"),
		Attributes:           keyValues(c.attributes()),
	}, nil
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

// detectors returns the OpenTelemetry resource detectors. They add the Gateway's namespace, and the
// pod attributes from OTEL_RESOURCE_ATTRIBUTES in Envoy's environment.
func (c Config) detectors() ([]*corev3.TypedExtensionConfig, error) {
	namespace, _ := c.service()
	static, err := wire.Pack(&detectorv3.StaticConfigResourceDetectorConfig{Attributes: map[string]string{"service.namespace": namespace}})
	if err != nil {
		return nil, err
	}
	environment, err := wire.Pack(&detectorv3.EnvironmentResourceDetectorConfig{})
	return []*corev3.TypedExtensionConfig{
		{Name: "envoy.tracers.opentelemetry.resource_detectors.static_config", TypedConfig: static},
		{Name: "envoy.tracers.opentelemetry.resource_detectors.environment", TypedConfig: environment},
	}, err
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
