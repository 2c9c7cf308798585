package hcm

import (
	matchv3 "github.com/cncf/xds/go/xds/type/matcher/v3"
	accesslogv3 "github.com/envoyproxy/go-control-plane/envoy/config/accesslog/v3"
	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	metadatav3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/header_to_metadata/v3"
	hcmv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/network/http_connection_manager/v3"

	"aether.io/aether/internal/envoy/wire"
	"aether.io/aether/internal/model/mesh"
)

const (
	// FailureHeader has the response flags, a space and the response code details of an error that the Envoy of a meshed
	// pod generates. The caller's Envoy removes it (ADR 0094).
	FailureHeader = "x-aether-failure"

	// peerFailureFilter moves FailureHeader to peerFailureKey, in the dynamic metadata of the filter's name.
	peerFailureFilter = "aether.failure"
	peerFailureKey    = "reason"
)

// reportFailures adds FailureHeader to the inbound side's own errors. Only the first matching mapper applies, so each
// needs the header. A relayed stream gets none, because no Envoy parses it on the caller's side.
func (p Pod) reportFailures(replies *hcmv3.LocalReplyConfig) {
	if p.Relayed {
		return
	}
	replies.Mappers = append(replies.Mappers, &hcmv3.ResponseMapper{Filter: status(accesslogv3.ComparisonFilter_GE, 400, "aether.local_reply.failed")})
	for _, m := range replies.GetMappers() {
		added := m.GetHeadersToAdd()
		if len(added) == 0 || added[0].GetHeader().GetKey() != accessHeader { // the details of a denial name the rule
			m.HeadersToAdd = append(m.HeadersToAdd, set(FailureHeader, "%RESPONSE_FLAGS% %RESPONSE_CODE_DETAILS%", overwrite).GetAppend())
		}
	}
}

func hasPeerFailure(p *wire.Packer) *predicate {
	return p.HasResponseHeader(FailureHeader, &matchv3.StringMatcher{MatchPattern: &matchv3.StringMatcher_Contains{Contains: " "}})
}

// savePeerFailure returns peerFailureFilter. Before version 0.4, an agent's Envoy marks its own errors
// only as retriable, and the first rule keeps them from being taken for the application's.
func savePeerFailure(p *wire.Packer) *corev3.TypedExtensionConfig {
	save := func(value string) *metadatav3.Config_KeyValuePair {
		return &metadatav3.Config_KeyValuePair{MetadataNamespace: peerFailureFilter, Key: peerFailureKey, Value: value}
	}
	return p.Extension(peerFailureFilter, &metadatav3.Config{ResponseRules: []*metadatav3.Config_Rule{
		{Header: mesh.RetriableHeader, OnHeaderPresent: save("- unreported"), Remove: true},
		{Header: FailureHeader, OnHeaderPresent: save(""), Remove: true},
	}})
}
