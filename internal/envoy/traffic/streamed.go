package traffic

import (
	"slices"

	rulesv3 "github.com/envoyproxy/go-control-plane/envoy/config/common/mutation_rules/v3"
	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	mutationv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/header_mutation/v3"

	"aether.io/aether/internal/envoy/wire"
)

// Envoy's Zstd compressor never flushes, so it must not get a streamed response, which is one without
// Content-Length. The media type is the only property of a response for which Envoy selects another compressor.
// A streamed response therefore passes the compressors with a prefix on its type, which only Zstd does not accept.
const (
	streamedPrefix  = "streamed:"
	savedTypeHeader = "x-aether-content-type"
)

// withStreamedTypes adds the marked form of each media type. Envoy also compresses a response without a type.
func withStreamedTypes(types []string) []string {
	all := append(slices.Clip(types), streamedPrefix)
	for _, t := range types {
		all = append(all, streamedPrefix+t)
	}
	return all
}

// markStreamed surrounds compressors with the filters that add and remove the prefix. A response passes the last
// filter first.
func markStreamed(compressors []wire.Message) []wire.Message {
	const contentType = "content-type"
	mark := mutateResponse(
		remove(savedTypeHeader),
		set(savedTypeHeader, "%RESP(content-type)%"),
		set(contentType, "%CEL('content-length' in response.headers ? '' : '"+streamedPrefix+"')%%RESP(content-type)%"))
	restore := mutateResponse(remove(contentType), set(contentType, "%RESP("+savedTypeHeader+")%"), remove(savedTypeHeader))
	return slices.Concat([]wire.Message{restore}, compressors, []wire.Message{mark})
}

func mutateResponse(list ...*rulesv3.HeaderMutation) *mutationv3.HeaderMutation {
	return &mutationv3.HeaderMutation{Mutations: &mutationv3.Mutations{ResponseMutations: list}}
}

func remove(name string) *rulesv3.HeaderMutation {
	return &rulesv3.HeaderMutation{Action: &rulesv3.HeaderMutation_Remove{Remove: name}}
}

// set does nothing if the format yields an empty value.
func set(name, format string) *rulesv3.HeaderMutation {
	return &rulesv3.HeaderMutation{Action: &rulesv3.HeaderMutation_Append{Append: &corev3.HeaderValueOption{
		Header: &corev3.HeaderValue{Key: name, Value: format}, AppendAction: corev3.HeaderValueOption_OVERWRITE_IF_EXISTS_OR_ADD,
	}}}
}
