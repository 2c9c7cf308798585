package traffic

import (
	_ "embed" // for the script
	"slices"
	"strconv"

	luav3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/lua/v3"
	"google.golang.org/protobuf/types/known/structpb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"aether.io/aether/internal/envoy/stage"
	"aether.io/aether/internal/envoy/wire"
)

//go:embed errorpage.lua
var errorPageScript string

// ErrorPage replaces the body of the responses with some statuses.
type ErrorPage struct {
	Codes         []int32
	Cluster, Path string  // the source of the page; an empty Cluster means none
	Body          *string // used if there is no Cluster, or if it fails; nil keeps the original response
	ContentType   string
}

// ErrorPageChain returns the filter that serves the pages (ADR 0076). The first page that lists a status applies.
// The filter pauses responses, which pass a chain backward, so no filter that changes them may precede it in a stage.
func ErrorPageChain(pages []ErrorPage) (stage.Chain, error) {
	text, settings := structpb.NewStringValue, map[string]*structpb.Value{}
	for i, p := range slices.Backward(pages) {
		key, fields := "page"+strconv.Itoa(i), map[string]*structpb.Value{"type": text(p.ContentType)}
		if p.Cluster != "" {
			fields["cluster"], fields["path"] = text(p.Cluster), text(p.Path)
		}
		if p.Body != nil {
			fields["body"] = text(*p.Body)
		}
		settings[key] = structpb.NewStructValue(&structpb.Struct{Fields: fields})
		for _, code := range p.Codes {
			settings[strconv.Itoa(int(code))] = text(key)
		}
	}
	chain, err := stage.New(stage.ErrorPages, &luav3.Lua{
		DefaultSourceCode: wire.Text(errorPageScript),
		ClearRouteCache:   wrapperspb.Bool(false),
		SharedVmId:        "aether.error_page", // one interpreter for all policies and scopes
		FilterContext:     &structpb.Struct{Fields: settings},
	})
	return chain.NeverPausing(), err
}
