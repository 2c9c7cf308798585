package hcm

import (
	"strings"

	accesslogv3 "github.com/envoyproxy/go-control-plane/envoy/config/accesslog/v3"
	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	routev3 "github.com/envoyproxy/go-control-plane/envoy/config/route/v3"
	filev3 "github.com/envoyproxy/go-control-plane/envoy/extensions/access_loggers/file/v3"
	celv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/access_loggers/filters/cel/v3"
	statsv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/access_loggers/stats/v3"
	typev3 "github.com/envoyproxy/go-control-plane/envoy/type/v3"
	"google.golang.org/protobuf/types/known/structpb"

	"aether.io/aether/internal/envoy/wire"
)

// statPrefix escapes a table name for use in metric names, where dots are separators.
func statPrefix(table string) string { return strings.ReplaceAll(table, ".", "_") }

// accessLogs returns the access loggers. They are always installed, and runtime keys turn them on or
// off. Adding a logger later would require a listener update.
func (t telemetry) accessLogs() ([]*accesslogv3.AccessLog, error) {
	p := t.packer
	var logs []*accesslogv3.AccessLog
	count := func(filter *accesslogv3.AccessLogFilter, m *statsv3.Config) {
		logs = append(logs, logger(&p, "envoy.access_loggers.stats", filter, m))
	}
	switch {
	case t.collector:
		logs = append(logs, logger(&p, "envoy.access_loggers.open_telemetry", t.logFilter(&p), t.otlpLog(&p)))
	case t.file != "":
		logs = append(logs, logger(&p, "envoy.access_loggers.file", t.logFilter(&p), t.fileLog()))
	}
	if len(t.podTags) > 0 {
		count(t.atEnd(percent(PodStats+t.key, 0)), t.podStats())
	}
	logs = append(logs, t.denialLoggers(&p, DeniedTotal, t.denied)...)
	logs = append(logs, t.denialLoggers(&p, AuditedTotal, t.audited)...)
	if len(t.streamTags) > 0 {
		count(onConnect(true), openStreams(t.streamTags))
	}
	if len(t.undeliveredTags) > 0 {
		logs = append(logs, detailLogger(&p, LiveUndelivered, t.undeliveredTags, responseFlag("UF")))
	}
	if t.inbound {
		logs = t.withCallLogger(&p, logs)
	}
	logs = append(logs, t.live.loggers(&p, t.tcp)...)
	return logs, p.Err()
}

// atEnd limits a filter to the last entry of a connection, if its proxy also logs when it has connected.
func (t telemetry) atEnd(filter *accesslogv3.AccessLogFilter) *accesslogv3.AccessLogFilter {
	if t.tcp && (t.live.caller != nil || t.inbound) {
		return all(onConnect(false), filter)
	}
	return filter
}

func logger(p *wire.Packer, name string, filter *accesslogv3.AccessLogFilter, m wire.Message) *accesslogv3.AccessLog {
	return &accesslogv3.AccessLog{Name: name, Filter: filter, ConfigType: &accesslogv3.AccessLog_TypedConfig{TypedConfig: p.Pack(m)}}
}

func (t telemetry) fileLog() *filev3.FileAccessLog {
	line := &structpb.Struct{Fields: make(map[string]*structpb.Value, len(t.fields))}
	for key, format := range t.fields {
		line.Fields[key] = structpb.NewStringValue(format)
	}
	return &filev3.FileAccessLog{
		Path: t.file,
		AccessLogFormat: &filev3.FileAccessLog_LogFormat{LogFormat: &corev3.SubstitutionFormatString{
			Format: &corev3.SubstitutionFormatString_JsonFormat{JsonFormat: line},
		}},
	}
}

// logFilter selects all failures and a sample of the other requests or connections, while logging is
// enabled. Any response flag is a failure. So is a denial, a status of 500 or above, or a gRPC status that
// the OpenTelemetry conventions classify as a server error. Audited calls are logged even while logging is disabled.
func (t telemetry) logFilter(p *wire.Packer) *accesslogv3.AccessLogFilter {
	flagged := responseFlag()
	failures := []*accesslogv3.AccessLogFilter{flagged}
	if !t.tcp {
		failures = []*accesslogv3.AccessLogFilter{
			status(accesslogv3.ComparisonFilter_GE, 500, "aether.access_log.failure_status"), flagged, grpcFailure(p),
		}
	}
	failures = append(failures, t.unsampled...)
	if t.denied != nil {
		failures = append(failures, t.denied)
	}
	sampled := t.atEnd(all(percent(AccessLogEnabled+t.key, 0), anyOf(append(failures, percent(AccessLogSuccess+t.key, 100))...)))
	if t.nginx {
		sampled = all(sampled, nginxLogFilter(p))
	}
	if t.audited != nil {
		return anyOf(sampled, t.audited)
	}
	return sampled
}

// grpcResponse is a CEL expression that matches responses with a gRPC content type, including Envoy's
// local replies.
const grpcResponse = `"content-type" in response.headers && ` +
	`response.headers["content-type"].startsWith("application/grpc") && ` +
	`!response.headers["content-type"].startsWith("application/grpc-web")`

// GRPCServerErrors returns the gRPC statuses that count as failures.
func GRPCServerErrors() []accesslogv3.GrpcStatusFilter_Status {
	return []accesslogv3.GrpcStatusFilter_Status{
		accesslogv3.GrpcStatusFilter_UNKNOWN,
		accesslogv3.GrpcStatusFilter_DEADLINE_EXCEEDED,
		accesslogv3.GrpcStatusFilter_UNIMPLEMENTED,
		accesslogv3.GrpcStatusFilter_INTERNAL,
		accesslogv3.GrpcStatusFilter_UNAVAILABLE,
		accesslogv3.GrpcStatusFilter_DATA_LOSS,
	}
}

// grpcFailure matches gRPC server errors. Both the request and the response must have a gRPC content
// type. For other traffic, Envoy derives a gRPC status from the HTTP status and would treat 200 as a
// failure.
func grpcFailure(p *wire.Packer) *accesslogv3.AccessLogFilter {
	return all(
		headerMatches("content-type", `application/grpc([+;].*)?`),
		&accesslogv3.AccessLogFilter{FilterSpecifier: &accesslogv3.AccessLogFilter_GrpcStatusFilter{
			GrpcStatusFilter: &accesslogv3.GrpcStatusFilter{Statuses: GRPCServerErrors()},
		}},
		satisfies(p, grpcResponse),
	)
}

// satisfies selects the requests for which a CEL expression is true.
func satisfies(p *wire.Packer, expression string) *accesslogv3.AccessLogFilter {
	return &accesslogv3.AccessLogFilter{FilterSpecifier: &accesslogv3.AccessLogFilter_ExtensionFilter{ExtensionFilter: &accesslogv3.ExtensionFilter{
		Name:       "envoy.access_loggers.extension_filters.cel",
		ConfigType: &accesslogv3.ExtensionFilter_TypedConfig{TypedConfig: p.Pack(&celv3.ExpressionFilter{Expression: expression})},
	}}}
}

// percent returns a filter that samples the percentage of requests given by the runtime key, or
// defaultValue if the key is not set.
func percent(key string, defaultValue uint32) *accesslogv3.AccessLogFilter {
	return &accesslogv3.AccessLogFilter{FilterSpecifier: &accesslogv3.AccessLogFilter_RuntimeFilter{
		RuntimeFilter: &accesslogv3.RuntimeFilter{
			RuntimeKey:               key,
			PercentSampled:           &typev3.FractionalPercent{Numerator: defaultValue, Denominator: typev3.FractionalPercent_HUNDRED},
			UseIndependentRandomness: true,
		},
	}}
}

// headerMatches selects requests with a header that matches an RE2 pattern.
func headerMatches(name, pattern string) *accesslogv3.AccessLogFilter {
	return &accesslogv3.AccessLogFilter{FilterSpecifier: &accesslogv3.AccessLogFilter_HeaderFilter{
		HeaderFilter: &accesslogv3.HeaderFilter{Header: &routev3.HeaderMatcher{
			Name: name, HeaderMatchSpecifier: &routev3.HeaderMatcher_StringMatch{StringMatch: wire.String(pattern, true)},
		}},
	}}
}

// responseFlag selects requests with one of the response flags, or with any if none is given.
func responseFlag(flags ...string) *accesslogv3.AccessLogFilter {
	return &accesslogv3.AccessLogFilter{FilterSpecifier: &accesslogv3.AccessLogFilter_ResponseFlagFilter{
		ResponseFlagFilter: &accesslogv3.ResponseFlagFilter{Flags: flags},
	}}
}

func all(filters ...*accesslogv3.AccessLogFilter) *accesslogv3.AccessLogFilter {
	return &accesslogv3.AccessLogFilter{FilterSpecifier: &accesslogv3.AccessLogFilter_AndFilter{
		AndFilter: &accesslogv3.AndFilter{Filters: filters},
	}}
}

func anyOf(filters ...*accesslogv3.AccessLogFilter) *accesslogv3.AccessLogFilter {
	return &accesslogv3.AccessLogFilter{FilterSpecifier: &accesslogv3.AccessLogFilter_OrFilter{
		OrFilter: &accesslogv3.OrFilter{Filters: filters},
	}}
}
