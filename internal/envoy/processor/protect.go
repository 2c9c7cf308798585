package processor

import (
	_ "embed" // The scripts are embedded.
	"regexp"
	"slices"
	"strings"

	luav3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/lua/v3"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/envoy/wire"
)

const (
	// internalHeaders matches the headers that a processor does not get.
	internalHeaders = `x-(?:envoy-)?aether-.*`

	// proxyHeaders matches the headers that instruct a proxy, or in which a proxy describes the client.
	proxyHeaders = `(?:x-aether|x-envoy|x-forwarded|x-original-forwarded|ssl-client)-.*|forwarded|x-real-ip|host`

	// regexFootprint estimates the bytes of Envoy memory for each character of [protectedHeaders].
	regexFootprint = 100
)

// protectedHeaders returns a regex for the headers that a processor cannot change. It covers spellings with
// underscores, which many backends cannot tell apart, and the empty name, which Envoy would forward.
func protectedHeaders(identity []string) string {
	names := slices.Concat(hcm.Framing(), identity)
	slices.Sort(names)
	patterns := []string{"", proxyHeaders}
	for _, name := range slices.Compact(names) {
		patterns = append(patterns, regexp.QuoteMeta(name))
	}
	return strings.NewReplacer("-", "[-_]", "_", "[-_]").Replace(strings.Join(patterns, "|"))
}

// These scripts undo the changes that Envoy's mutation rules cannot forbid.
var (
	//go:embed save.lua
	saveScript string
	//go:embed restore.lua
	restoreScript string
)

// These scripts keep a client from claiming an upgrade to get a body past the processor.
var (
	//go:embed handshake.lua
	handshakeScript string
	//go:embed refusal.lua
	refusalScript string
)

func script(name, source string) *luav3.Lua {
	return &luav3.Lua{DefaultSourceCode: wire.Text(source), ClearRouteCache: wrapperspb.Bool(false), SharedVmId: "aether.processor." + name}
}
