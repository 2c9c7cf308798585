package hcm

import (
	"cmp"
	"time"

	accesslogv3 "github.com/envoyproxy/go-control-plane/envoy/config/accesslog/v3"
	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	logv3 "github.com/envoyproxy/go-control-plane/envoy/data/accesslog/v3"
	grpclogv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/access_loggers/grpc/v3"
	tracingv3 "github.com/envoyproxy/go-control-plane/envoy/type/tracing/v3"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"aether.io/aether/internal/envoy/wire"
)

// CallLog is the prefix of the runtime key that streams the inbound calls of a namespace to the process next to
// Envoy: percent, 0 or 100 (ADR 0082).
const CallLog = "aether.call_log.enabled."

// AuditLog is like CallLog for a namespace with audited pods. It streams only the requests that audit mode would
// deny, and those that stay open (ADR 0092).
const AuditLog = "aether.call_log.audited."

// RecheckLog is like CallLog for a namespace whose AccessPolicies have just changed. It streams only the requests that
// stay open (ADR 0053).
const RecheckLog = "aether.call_log.rechecked."

// The custom tags of a request in the call log. Connections have none, which would take memory in each filter chain.
const (
	CallDestination = "destination" // the application's address and port, also for a denied request
	CallMethod      = "method"      // the entry's own field has no custom methods
	CallDecision    = "decision"    // Allowed or Denied, if an enforced policy selects the pod
	CallAudit       = "audit"       // Allowed or Denied, if the pod was audited when the request began
	CallAuditRule   = "audit_rule"  // the rule that decided that
)

const (
	// CallLogWait is the longest time for which Envoy holds an entry back.
	CallLogWait = 500 * time.Millisecond
	// OpenCallInterval is the time between the entries of an inbound request that has not ended.
	OpenCallInterval = 5 * time.Second

	callLogBuffer = 64 << 10 // bytes per worker
)

// callLogger returns the logger of the call log. Its settings must not depend on the pod, because each worker opens
// one stream and runs one timer for each distinct configuration.
func (t telemetry) callLogger(p *wire.Packer) *accesslogv3.AccessLog {
	common := localLog("calls")
	common.FilterStateObjectsToLog = []string{CallerKey}
	watched := percent(CallLog+t.key, 0)
	if t.tcp {
		return logger(p, "envoy.access_loggers.tcp_grpc", cmp.Or(t.audited, all(onConnect(true), watched)), &grpclogv3.TcpGrpcAccessLogConfig{CommonConfig: common})
	}
	common.CustomTags = []*tracingv3.CustomTag{
		customTag(CallDestination, "%FILTER_STATE(envoy.network.transport_socket.original_dst_address:PLAIN)%"),
		customTag(CallMethod, "%REQ(:METHOD)%"), customTag(CallDecision, "%DYNAMIC_METADATA("+rbacMetadata+":"+rbacResult+")%"),
		customTag(CallAudit, "%DYNAMIC_METADATA("+rbacMetadata+":"+auditResult+")%"), customTag(CallAuditRule, "%DYNAMIC_METADATA("+rbacMetadata+":"+auditRule+")%"),
	}
	audited := all(percent(AuditLog+t.key, 0), anyOf(stillOpen(true), t.audited))
	rechecked := all(stillOpen(true), percent(RecheckLog+t.key, 0))
	return logger(p, "envoy.access_loggers.http_grpc", anyOf(watched, audited, rechecked), &grpclogv3.HttpGrpcAccessLogConfig{
		CommonConfig: common, AdditionalRequestHeadersToLog: []string{"content-type", "upgrade"},
	})
}

// stillOpen selects the entries of requests that have not ended, or with false all other entries.
func stillOpen(selected bool) *accesslogv3.AccessLogFilter {
	return &accesslogv3.AccessLogFilter{FilterSpecifier: &accesslogv3.AccessLogFilter_LogTypeFilter{
		LogTypeFilter: &accesslogv3.LogTypeFilter{Types: []logv3.AccessLogType{logv3.AccessLogType_DownstreamPeriodic}, Exclude: !selected},
	}}
}

// withCallLogger adds the call logger to the loggers of an inbound side. Only it gets the entries of open requests.
func (t telemetry) withCallLogger(p *wire.Packer, logs []*accesslogv3.AccessLog) []*accesslogv3.AccessLog {
	if !t.tcp {
		for _, l := range logs {
			l.Filter = all(stillOpen(false), l.GetFilter())
		}
	}
	return append(logs, t.callLogger(p))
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
