package hcm

import (
	"slices"

	accesslogv3 "github.com/envoyproxy/go-control-plane/envoy/config/accesslog/v3"
	routev3 "github.com/envoyproxy/go-control-plane/envoy/config/route/v3"
	statsv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/access_loggers/stats/v3"
	matcherv3 "github.com/envoyproxy/go-control-plane/envoy/type/matcher/v3"
	typev3 "github.com/envoyproxy/go-control-plane/envoy/type/v3"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"aether.io/aether/internal/envoy/wire"
)

// These counters under LivePrefix explain the figures of "aetherctl top" (ADR 0094).
const (
	LiveErrors      = "errors"      // counts the calls that fail or get an error status, by reason
	LiveEndpoints   = "endpoints"   // counts all calls by endpoint
	LiveUndelivered = "undelivered" // counts the inbound TCP streams that do not reach the application
	LiveUnmatched   = "unmatched"   // counts a Gateway's requests without a route, by host and path
)

// MaxDetails returns the limit on the series of such a counter in one Envoy, or 0 for another name. The limits are
// separate, so that a client that tries many paths cannot displace other figures.
func MaxDetails(counter string) int {
	return map[string]int{LiveErrors: 2000, LiveEndpoints: 4000, LiveUndelivered: 500, LiveUnmatched: 500}[counter]
}

// Those counters have these further tags, and TagNamespace and TagPod for the endpoint.
const (
	TagAddress     = "address"     // has the IP and the port that Envoy dialed
	TagTargetPort  = "target_port" // is a number only for a meshed endpoint of a Service
	TagDetails     = "details"     // has the response code details or, for TCP, the transport failure reason
	TagPeerFailure = "peer_failure"
	TagVersion     = "version" // has the HTTP version, once Envoy has a connection
	TagAuthority   = "authority"
	TagPath        = "path"
)

const transportFailure = "%UPSTREAM_TRANSPORT_FAILURE_REASON%"

func endpointTags() []*statsv3.Config_Tag {
	return []*statsv3.Config_Tag{
		tag(TagAddress, "%UPSTREAM_HOST%"), tag(TagTargetPort, "%UPSTREAM_HOST_NAME%"), tag(TagNamespace, endpointNamespace), tag(TagPod, endpointPod),
	}
}

const responseDetails = "%RESPONSE_CODE_DETAILS%"

// details cuts the details of a Gateway's responses, because a processor can set them. Only CEL can do that, and it
// keeps their spaces.
func (l liveTags) details() string {
	if l.caller.GetName() == TagGateway {
		return "%CEL(response.code_details):1000%"
	}
	return responseDetails
}

// reasonTags cuts the text of FailureHeader, because a backend outside the mesh can set it.
func reasonTags(details string) []*statsv3.Config_Tag {
	return []*statsv3.Config_Tag{
		tag(TagDetails, details), tag(TagVersion, "%UPSTREAM_PROTOCOL%"),
		tag(TagPeerFailure, "%DYNAMIC_METADATA("+peerFailureFilter+":"+peerFailureKey+"):200%"),
	}
}

func detailLogger(p *wire.Packer, name string, tags []*statsv3.Config_Tag, conditions ...*accesslogv3.AccessLogFilter) *accesslogv3.AccessLog {
	filter := percent(LiveStats, 0)
	if len(conditions) > 0 {
		filter = all(slices.Insert(conditions, 0, filter)...)
	}
	return logger(p, "envoy.access_loggers.stats", filter, &statsv3.Config{
		StatsScope: &typev3.Scope{Prefix: LivePrefix, SharingName: name, EnableEviction: true, MaxCounters: wrapperspb.UInt32(uint32(MaxDetails(name)))},
		Counters:   []*statsv3.Config_Counter{{Stat: &statsv3.Config_Stat{Name: name, Tags: tags}, ValueFixed: wrapperspb.UInt64(1)}},
	})
}

// requestDetails returns the loggers of a connection manager. flow has the tags of the caller, the route and the cluster.
func (l liveTags) requestDetails(p *wire.Packer, flow []*statsv3.Config_Tag) []*accesslogv3.AccessLog {
	logs := []*accesslogv3.AccessLog{detailLogger(p, LiveErrors, slices.Concat(flow, l.result(), endpointTags(), reasonTags(l.details())), mayHaveFailed())}
	if len(l.outside) == 0 {
		byEndpoint := append(endpointTags(), tag(TagCluster, "%UPSTREAM_CLUSTER%"))
		logs = append(logs, detailLogger(p, LiveEndpoints, append(byEndpoint, statusTags()...)))
	}
	if l.caller.GetName() == TagGateway {
		target := []*statsv3.Config_Tag{l.caller, tag(TagAuthority, "%REQ(:AUTHORITY):260%"), tag(TagPath, "%PATH(NQ:PATH):200%")}
		notFound := anyOf(status(accesslogv3.ComparisonFilter_EQ, 404, "aether.top.unmatched_status"), grpcRequest())
		logs = append(logs, detailLogger(p, LiveUnmatched, target, notFound, satisfies(p, unrouted)))
	}
	return logs
}

// mayHaveFailed selects a few more requests than those that failed. Unlike grpcFailure, it needs no regex and no CEL.
func mayHaveFailed() *accesslogv3.AccessLogFilter {
	notOK := &accesslogv3.AccessLogFilter{FilterSpecifier: &accesslogv3.AccessLogFilter_GrpcStatusFilter{
		GrpcStatusFilter: &accesslogv3.GrpcStatusFilter{Statuses: []accesslogv3.GrpcStatusFilter_Status{accesslogv3.GrpcStatusFilter_OK}, Exclude: true},
	}}
	return anyOf(status(accesslogv3.ComparisonFilter_GE, 400, "aether.top.error_status"), responseFlag(), all(grpcRequest(), notOK))
}

func grpcRequest() *accesslogv3.AccessLogFilter {
	prefix := &matcherv3.StringMatcher{MatchPattern: &matcherv3.StringMatcher_Prefix{Prefix: "application/grpc"}}
	return &accesslogv3.AccessLogFilter{FilterSpecifier: &accesslogv3.AccessLogFilter_HeaderFilter{HeaderFilter: &accesslogv3.HeaderFilter{
		Header: &routev3.HeaderMatcher{Name: "content-type", HeaderMatchSpecifier: &routev3.HeaderMatcher_StringMatch{StringMatch: prefix}},
	}}}
}

// connectionDetails returns the logger of a TCP proxy. One counter serves for endpoints and for reasons, because
// connections have no routes or statuses that would multiply its series.
func (l liveTags) connectionDetails(p *wire.Packer, flow []*statsv3.Config_Tag) *accesslogv3.AccessLog {
	tags := append(endpointTags(), tag(TagEvent, "%ACCESS_LOG_TYPE%"), tag(TagFlags, "%RESPONSE_FLAGS%"), tag(TagDetails, transportFailure))
	if len(l.outside) > 0 {
		return detailLogger(p, LiveErrors, slices.Concat(flow, tags), neverConnected())
	}
	return detailLogger(p, LiveEndpoints, slices.Concat(flow, tags), anyOf(onConnect(true), neverConnected()))
}

// undeliveredTags returns the tags of LiveUndelivered. A TCP stream has no header that could carry a reason to the caller.
func (p Pod) undeliveredTags() []*statsv3.Config_Tag {
	return []*statsv3.Config_Tag{
		tag(TagSource, p.caller().identity), tag(TagNamespace, p.Namespace), tag(TagPod, p.Name), tag(TagAddress, "%UPSTREAM_HOST%"),
		tag(TagFlags, "%RESPONSE_FLAGS%"), tag(TagDetails, transportFailure),
	}
}
