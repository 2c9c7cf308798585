// Package traffic builds the HTTP filters of a TrafficPolicy: limits, request buffering and
// compression. Package stage places them in the filter chain.
package traffic

import (
	"fmt"
	"slices"

	brotliv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/compression/brotli/compressor/v3"
	gzipv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/compression/gzip/compressor/v3"
	zstdv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/compression/zstd/compressor/v3"
	bodyv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/body_size_limit/v3"
	compressorv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/compressor/v3"
	matcherv3 "github.com/envoyproxy/go-control-plane/envoy/type/matcher/v3"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"aether.io/aether/internal/envoy/stage"
	"aether.io/aether/internal/envoy/wire"
)

// Content describes the processing of bodies, and the edits of responses. The zero value does nothing.
type Content struct {
	MaxRequestBytes uint64   // 0 means unlimited
	Codings         []Coding // the first wins if the client has no preference; empty disables compression
	MinBytes        uint32   // responses with a smaller Content-Length are not compressed
	MediaTypes      []string // the types to compress; required with Codings
	Edits           *Edits   // may be nil
}

// Coding is a compression algorithm.
type Coding string

// The supported algorithms.
const (
	Gzip   Coding = "gzip"
	Brotli Coding = "brotli"
	Zstd   Coding = "zstd"
)

// Chains returns the filters, if any.
func (c Content) Chains() ([]stage.Chain, error) {
	var filters []wire.Message
	if c.MaxRequestBytes > 0 {
		filters = append(filters, &bodyv3.BodySizeLimit{MaxRequestBytes: wrapperspb.UInt64(c.MaxRequestBytes)})
	}
	var compressors []wire.Message
	for i, coding := range c.Codings {
		m, err := c.compressor(coding)
		if err != nil {
			return nil, err
		}
		m.ChooseFirst = i == 0
		compressors = append(compressors, m)
	}
	if slices.Contains(c.Codings, Zstd) {
		compressors = markStreamed(compressors)
	}
	filters = append(filters, compressors...)
	if c.Edits != nil { // responses pass it first, so it does not see the cookies of an authorization service
		filters = append(filters, c.Edits.filter())
	}
	if len(filters) == 0 {
		return nil, nil
	}
	chain, err := stage.New(stage.Content, filters...)
	return []stage.Chain{chain}, err
}

func (c Content) compressor(coding Coding) (*compressorv3.Compressor, error) {
	var library wire.Message
	switch coding {
	case Gzip: // zlib's defaults; Envoy's window is only 4 KiB
		library = &gzipv3.Gzip{WindowBits: wrapperspb.UInt32(15), MemoryLevel: wrapperspb.UInt32(8)}
	case Brotli:
		library = &brotliv3.Brotli{}
	case Zstd:
		library = &zstdv3.Zstd{}
	default:
		return nil, fmt.Errorf("compression algorithm %q is unknown", coding)
	}
	responses := &compressorv3.Compressor_CommonDirectionConfig{MinContentLength: wrapperspb.UInt32(c.MinBytes)}
	types := c.MediaTypes
	if coding != Zstd && slices.Contains(c.Codings, Zstd) {
		types = withStreamedTypes(types)
	}
	for _, t := range types {
		responses.ContentTypeMatcher = append(responses.ContentTypeMatcher, &matcherv3.StringMatcher{MatchPattern: &matcherv3.StringMatcher_Exact{Exact: t}, IgnoreCase: true})
	}
	var packer wire.Packer
	return &compressorv3.Compressor{
		CompressorLibrary: packer.Extension(string(coding), library),
		ResponseDirectionConfig: &compressorv3.Compressor_ResponseDirectionConfig{
			CommonConfig:                responses,
			WeakenEtagOnCompress:        true,          // by default Envoy removes the ETag, which ends revalidation
			UncompressibleResponseCodes: []uint32{206}, // Content-Range refers to the uncompressed body
		},
	}, packer.Err()
}
