package hcm

import (
	"strings"

	mutationv3 "github.com/envoyproxy/go-control-plane/envoy/config/common/mutation_rules/v3"
	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	routev3 "github.com/envoyproxy/go-control-plane/envoy/config/route/v3"
	headersv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/header_mutation/v3"
	codecv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/upstream_codec/v3"
	hcmv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/network/http_connection_manager/v3"
	upstreamv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/upstreams/http/v3"
	"google.golang.org/protobuf/proto"

	"aether.io/aether/internal/envoy/wire"
	"aether.io/aether/internal/model/mesh"
)

// NoRetryHeader keeps a caller's Envoy from retrying a response because of its status. It is the only header with
// that effect, and Envoy ignores its value.
const NoRetryHeader = envoyHeaders + "ratelimited"

// markRetriable marks Envoy's own responses to a failed connection to the application, and to an
// idempotent request that the application dropped. That includes the response of [localReplies], which
// means that a retry was due but the body was too large for it, and the response to a request that finds no
// route, because the pod was removed.
//
// The response to any other dropped request gets [NoRetryHeader], because a caller that retries 503 would
// take it for a response of the application.
func markRetriable(replies *hcmv3.LocalReplyConfig) {
	const connectFailure, noRoute, connectionClosed, streamReset = "UF", "NR", "UC", "UR"
	const localReset, protocolError = "LR", "UPE"
	mark := func(value string) []*corev3.HeaderValueOption {
		return []*corev3.HeaderValueOption{set(mesh.RetriableHeader, value, overwrite).GetAppend()}
	}
	for _, m := range replies.GetMappers() {
		m.HeadersToAdd = mark(mesh.RetriableUnsent)
	}
	idempotent := headerMatches(":method", strings.Join(wire.IdempotentMethods(), "|"))
	nonIdempotent := proto.CloneOf(idempotent)
	nonIdempotent.GetHeaderFilter().GetHeader().InvertMatch = true
	replies.Mappers = append(replies.Mappers,
		&hcmv3.ResponseMapper{Filter: responseFlag(connectFailure, noRoute), HeadersToAdd: mark(mesh.RetriableUnsent)},
		&hcmv3.ResponseMapper{Filter: all(responseFlag(connectionClosed, streamReset), idempotent), HeadersToAdd: mark(mesh.RetriableDropped)},
		&hcmv3.ResponseMapper{
			Filter:       all(responseFlag(connectionClosed, streamReset, localReset, protocolError), nonIdempotent),
			HeadersToAdd: []*corev3.HeaderValueOption{set(NoRetryHeader, "false", overwrite).GetAppend()},
		},
	)
}

// RetryMarked makes a cluster retry the responses that the destination's Envoy has marked. A dropped request may
// have crashed its server, so it is repeated only after the first attempt. Envoy has one limit for all retry
// conditions, so a filter adds the attempt's number to the mark.
func RetryMarked(p *wire.Packer, options *upstreamv3.HttpProtocolOptions) {
	number := set(mesh.RetriableHeader, "%RESP("+mesh.RetriableHeader+")%/%UPSTREAM_REQUEST_ATTEMPT_COUNT%", corev3.HeaderValueOption_OVERWRITE_IF_EXISTS)
	options.HttpFilters = []*hcmv3.HttpFilter{
		httpFilter(p, "aether.attempt", &headersv3.HeaderMutation{Mutations: &headersv3.Mutations{ResponseMutations: []*mutationv3.HeaderMutation{number}}}),
		httpFilter(p, "envoy.filters.http.upstream_codec", &codecv3.UpstreamCodec{}),
	}
	options.RetryPolicy.RetryOn += ",retriable-headers"
	options.RetryPolicy.RetriableHeaders = []*routev3.HeaderMatcher{{
		Name:                 mesh.RetriableHeader,
		HeaderMatchSpecifier: &routev3.HeaderMatcher_StringMatch{StringMatch: wire.String(mesh.RetriableUnsent+"/.*|"+mesh.RetriableDropped+"/1", true)},
	}}
}

// RetryAllMarked lifts the limit of [RetryMarked] on a route whose own number of attempts applies.
func RetryAllMarked(m *routev3.Route) {
	m.RequestHeadersToAdd = append(m.RequestHeadersToAdd, set("x-envoy-retriable-header-names", mesh.RetriableHeader, overwrite).GetAppend())
}
