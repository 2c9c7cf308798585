package hcm

import (
	"time"

	accesslogv3 "github.com/envoyproxy/go-control-plane/envoy/config/accesslog/v3"
	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	grpclogv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/access_loggers/grpc/v3"
	tracingv3 "github.com/envoyproxy/go-control-plane/envoy/type/tracing/v3"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"aether.io/aether/internal/envoy/wire"
)

// CallLog is the prefix of the runtime key that streams the inbound calls of a namespace to the process next to
// Envoy: percent, 0 or 100 (ADR 0082).
const CallLog = "aether.call_log.enabled."

// The custom tags of a request in the call log. Connections have none, which would take memory in each filter chain.
const (
	CallDestination = "destination" // the application's address and port, also for a denied request
	CallMethod      = "method"      // the entry's own field has no custom methods
	CallDecision    = "decision"    // Allowed or Denied, if an enforced policy selects the pod
)

const (
	// CallLogWait is the longest time for which Envoy holds an entry back.
	CallLogWait = 500 * time.Millisecond

	callLogBuffer = 64 << 10 // bytes per worker
)

// callLogger returns the logger of the call log. Its settings must not depend on the pod, because each worker opens
// one stream and runs one timer for each distinct configuration.
func (t telemetry) callLogger(p *wire.Packer) *accesslogv3.AccessLog {
	common := localLog("calls")
	common.FilterStateObjectsToLog = []string{CallerKey}
	watched := percent(CallLog+t.key, 0)
	if t.tcp {
		return logger(p, "envoy.access_loggers.tcp_grpc", all(onConnect(true), watched), &grpclogv3.TcpGrpcAccessLogConfig{CommonConfig: common})
	}
	common.CustomTags = []*tracingv3.CustomTag{
		customTag(CallDestination, "%FILTER_STATE(envoy.network.transport_socket.original_dst_address:PLAIN)%"),
		customTag(CallMethod, "%REQ(:METHOD)%"), customTag(CallDecision, "%DYNAMIC_METADATA("+rbacMetadata+":"+rbacResult+")%"),
	}
	return logger(p, "envoy.access_loggers.http_grpc", watched, &grpclogv3.HttpGrpcAccessLogConfig{
		CommonConfig: common, AdditionalRequestHeadersToLog: []string{"content-type", "upgrade"},
	})
}

// localLog returns the settings of a log that Envoy streams to the process next to it.
func localLog(name string) *grpclogv3.CommonGrpcAccessLogConfig {
	return &grpclogv3.CommonGrpcAccessLogConfig{
		LogName: name, TransportApiVersion: corev3.ApiVersion_V3,
		GrpcService: &corev3.GrpcService{TargetSpecifier: &corev3.GrpcService_EnvoyGrpc_{
			EnvoyGrpc: &corev3.GrpcService_EnvoyGrpc{ClusterName: wire.XDSCluster},
		}},
		BufferFlushInterval: durationpb.New(CallLogWait), BufferSizeBytes: wrapperspb.UInt32(callLogBuffer),
	}
}

func customTag(name, format string) *tracingv3.CustomTag {
	return &tracingv3.CustomTag{Tag: name, Type: &tracingv3.CustomTag_Value{Value: format}}
}
