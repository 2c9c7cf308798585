package hcm

import (
	"time"

	matchv3 "github.com/cncf/xds/go/xds/type/matcher/v3"
	mutationv3 "github.com/envoyproxy/go-control-plane/envoy/config/common/mutation_rules/v3"
	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	headersv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/header_mutation/v3"
	luav3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/lua/v3"
	"google.golang.org/protobuf/types/known/durationpb"

	"aether.io/aether/internal/envoy/wire"
)

// This file decides how Envoy closes the connections of clients. By default, it discards the end of a response
// that a client has not read within a second (ADR 0100).

const (
	lingerFilter = "aether.linger"

	// markHeader carries facts about a response to lingerFilter. Envoy removes this hop-by-hop header after the last filter.
	markHeader = "proxy-connection"
	// earlyMark is its value if the request has not ended.
	earlyMark = ";"

	// peerCloseTimeout outlasts every drain, so that the caller's Envoy closes a drained connection first. Applications
	// cannot have it, because it also postpones the close that ends an HTTP/1.0 response.
	peerCloseTimeout = 24 * time.Hour
)

// lingerScript holds a response until the process next to Envoy has a duplicate of the client's socket. The response
// also continues if the call fails, or if Envoy's bootstrap is of a version that lacks the cluster. The response to a
// parser error, whose details start with "http", cannot wait, because Envoy closes the connection at once.
//
// Behind a pod's relay, only the restored address belongs to a socket. The TCP proxy in between drops the response if it
// writes at the moment of the close. A response there also waits for a large upload, unless it may be a duplex stream.
const lingerScript = `function envoy_on_response(handle)
  local headers, info = handle:headers(), handle:streamInfo()
  local status = tonumber(headers:get(":status"))
  local method, details, length = headers:get("` + markHeader + `"):match("^([^;]*);(.*);(.*)")
  if status == 101 or method == "CONNECT" or details:find("^http") or info:protocol() == "HTTP/2" then
    return
  end
  local path, client = "` + wire.LingerPath + `", info:downstreamDirectRemoteAddress()
  if client:find("^envoy:") then
    client = info:downstreamRemoteAddress()
    local is_large = (tonumber(length) or math.huge) > 4096
    if is_large and (status >= 300 or headers:get("content-length")) then
      path = path .. "?` + wire.LingerAwaitQuery + `"
    end
  end
  local call = {[":method"] = "POST", [":authority"] = "aether", [":path"] = path, ["` + wire.LingerClientHeader + `"] = client}
  pcall(handle.httpCall, handle, "` + wire.LingerCluster + `", call, nil, {timeout_ms = 5000, trace_sampled = false})
end
`

// markEarly returns a response mutation that one of a manager's filters must have for lingerIfEarly. No matcher can
// see whether a request has ended, and a filter only for this would add 2% to the CPU time of each request.
func markEarly() *mutationv3.HeaderMutation {
	return set(markHeader, "%REQUEST_DURATION%"+earlyMark, overwrite)
}

// lingerIfEarly returns a matcher for rareFilter. It gives a lingering close to a response that precedes the end of its
// request, and also passes it through further filters. The filter must come before that with markEarly.
func lingerIfEarly(p *wire.Packer, further ...*corev3.TypedExtensionConfig) *matchv3.Matcher {
	const facts = "%REQ(:METHOD)%;%RESPONSE_CODE_DETAILS%;%REQ(CONTENT-LENGTH)%"
	describe := &headersv3.Mutations{ResponseMutations: []*mutationv3.HeaderMutation{set(markHeader, facts, overwrite)}}
	filters := []*corev3.TypedExtensionConfig{
		p.Extension(lingerFilter, &luav3.Lua{DefaultSourceCode: wire.Text(lingerScript), SharedVmId: lingerFilter}),
		p.Extension(lingerFilter+".describe", &headersv3.HeaderMutation{Mutations: describe}),
	}
	early := p.HasResponseHeader(markHeader, &matchv3.StringMatcher{MatchPattern: &matchv3.StringMatcher_Exact{Exact: earlyMark}})
	return createIf(p, early, append(filters, further...)...)
}

// afterFlush returns the delayed-close timeout with which Envoy closes a connection once the kernel has taken the last
// byte, however long that takes.
func afterFlush() *durationpb.Duration { return durationpb.New(0) }
