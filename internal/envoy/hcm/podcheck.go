package hcm

import (
	accesslogv3 "github.com/envoyproxy/go-control-plane/envoy/config/accesslog/v3"
	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	compositev3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/composite/v3"
	metadatav3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/header_to_metadata/v3"
	hcmv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/network/http_connection_manager/v3"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"aether.io/aether/internal/envoy/wire"
	"aether.io/aether/internal/model/mesh"
)

// The names that connect a pod's inbound side and the agent's auth service (ADR 0093).
const (
	// CheckFilter is a composite filter before accessFilter. Only the scope of a pod with a [mesh.Check] enables it.
	CheckFilter = "aether.check"

	// CallFormat has the application's address, and the caller's identity for a direct and for a relayed call.
	CallFormat = "%FILTER_STATE(envoy.network.transport_socket.original_dst_address:PLAIN)%,%DOWNSTREAM_PEER_URI_SAN%,%FILTER_STATE(" + CallerKey + ":PLAIN)%"

	// CheckMetadata is the namespace of the dynamic metadata with the keys below.
	CheckMetadata = "envoy.filters.http.ext_authz"
	CheckPassed   = "passed" // a list, see [mesh.Call.Passed]
	CheckState    = "state"  // Denied if the agent responds to the caller, and Allowed if it leaves that to accessFilter

	// DeniedByHeader names the rule in a response of the agent. The caller does not get it.
	DeniedByHeader = "x-aether-denied-by"

	unanswered = "unanswered" // the CheckState before the agent's answer
)

func checkFilter(p *wire.Packer) *hcmv3.HttpFilter {
	filter := httpFilter(p, CheckFilter, &compositev3.Composite{})
	filter.Disabled = true
	return filter
}

// RecordCheck returns the filter that precedes an enforced check. It presets CheckState, and reports a denial by the
// agent in the metadata of accessFilter, which logs and metrics read.
func RecordCheck() wire.Message {
	record := func(header, namespace, key, value string) *metadatav3.Config_Rule {
		return &metadatav3.Config_Rule{Header: header, OnHeaderPresent: &metadatav3.Config_KeyValuePair{MetadataNamespace: namespace, Key: key, Value: value}}
	}
	rule := record(DeniedByHeader, rbacMetadata, rbacRule, "")
	rule.Remove = true
	return &metadatav3.Config{
		RequestRules:  []*metadatav3.Config_Rule{record(":method", CheckMetadata, CheckState, unanswered)},
		ResponseRules: []*metadatav3.Config_Rule{record(DeniedByHeader, rbacMetadata, rbacResult, Denied), rule},
	}
}

// checkReplies must precede denialReply. They keep the body of a denial by the agent, and let the caller try another
// pod while the agent is down.
func checkReplies() []*hcmv3.ResponseMapper {
	inState := func(state string) *accesslogv3.AccessLogFilter {
		filter := decided(CheckState, state, false)
		filter.GetMetadataFilter().Matcher.Filter = CheckMetadata
		return filter
	}
	forbidden := status(accesslogv3.ComparisonFilter_EQ, 403, "aether.local_reply.denied")
	return []*hcmv3.ResponseMapper{
		{Filter: inState(Denied), HeadersToAdd: []*corev3.HeaderValueOption{set(accessHeader, Denied, overwrite).GetAppend()}},
		{
			Filter: all(forbidden, inState(unanswered)), StatusCode: wrapperspb.UInt32(503),
			HeadersToAdd: []*corev3.HeaderValueOption{set(mesh.RetriableHeader, mesh.RetriableUnsent, overwrite).GetAppend()},
			Body:         wire.Text("the mesh agent of this pod's node is unavailable, so the request cannot be checked"),
		},
	}
}
