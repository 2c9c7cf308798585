package hcm

import (
	accesslogv3 "github.com/envoyproxy/go-control-plane/envoy/config/accesslog/v3"
	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	hcmv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/network/http_connection_manager/v3"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"aether.io/aether/internal/envoy/wire"
)

// localReplies maps Envoy's own 507 responses to 503. Backend responses are not affected. Envoy
// returns 507 if a request body overflows the retry buffer while a retry is pending. To the client
// this is the same failure as 503: no endpoint accepted the request.
func localReplies() *hcmv3.LocalReplyConfig {
	return &hcmv3.LocalReplyConfig{Mappers: []*hcmv3.ResponseMapper{{
		Filter:     status(accesslogv3.ComparisonFilter_EQ, 507, "aether.local_reply.not_kept"),
		StatusCode: wrapperspb.UInt32(503),
	}}}
}

// dropForbiddenBody removes the body that a processor or an authorization service gives to a 204 or 304. Envoy would
// send it, and a load balancer in front would take it for the response to another client's request.
func dropForbiddenBody() *hcmv3.ResponseMapper {
	noContent := status(accesslogv3.ComparisonFilter_EQ, 204, "aether.local_reply.no_content")
	notModified := status(accesslogv3.ComparisonFilter_EQ, 304, "aether.local_reply.not_modified")
	return &hcmv3.ResponseMapper{Filter: anyOf(noContent, notModified), Body: wire.Text("")}
}

// status returns a filter that compares the response status with code. The runtime key can override
// code.
func status(op accesslogv3.ComparisonFilter_Op, code uint32, key string) *accesslogv3.AccessLogFilter {
	return &accesslogv3.AccessLogFilter{FilterSpecifier: &accesslogv3.AccessLogFilter_StatusCodeFilter{
		StatusCodeFilter: &accesslogv3.StatusCodeFilter{Comparison: &accesslogv3.ComparisonFilter{
			Op: op, Value: &corev3.RuntimeUInt32{DefaultValue: code, RuntimeKey: key},
		}},
	}}
}
