package hcm

import (
	"time"

	matchv3 "github.com/cncf/xds/go/xds/type/matcher/v3"
	mutationv3 "github.com/envoyproxy/go-control-plane/envoy/config/common/mutation_rules/v3"
	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	compositev3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/composite/v3"
	headersv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/header_mutation/v3"
	luav3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/lua/v3"
	hcmv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/network/http_connection_manager/v3"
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

	// clientCloseTimeout is how long the mesh waits for an application to close an HTTP/2 connection after its last
	// stream. It must be finite, because Go's client keeps a connection that is idle when it gets GOAWAY.
	clientCloseTimeout = time.Hour

	// peerCloseTimeout outlasts every drain, so that the caller's Envoy closes a drained connection first.
	peerCloseTimeout = 24 * time.Hour
)

// lingerScript holds a response until the process next to Envoy has a duplicate of the client's socket. The response
// also continues if the call fails, or if Envoy's bootstrap is of a version that lacks the cluster. Behind a pod's
// relay, only the restored address belongs to a socket. The response to a parser error cannot wait, because Envoy
// closes the connection at once.
const lingerScript = `function envoy_on_response(handle)
  local headers, info = handle:headers(), handle:streamInfo()
  local mark = headers:get("` + markHeader + `")
  local is_tunnel = headers:get(":status") == "101" or mark:find("^CONNECT;")
  if is_tunnel or info:protocol() == "HTTP/2" or mark:find(";http1.", 1, true) then
    return
  end
  local client = info:downstreamDirectRemoteAddress()
  if client:sub(1, 6) == "envoy:" then
    client = info:downstreamRemoteAddress()
  end
  local call = {[":method"] = "POST", [":authority"] = "aether", [":path"] = "` + wire.LingerPath + `", ["` + wire.LingerClientHeader + `"] = client}
  pcall(handle.httpCall, handle, "` + wire.LingerCluster + `", call, nil, {timeout_ms = 5000, trace_sampled = false})
end
`

// markEarly returns a response mutation that one of a manager's filters must have for closeAfterFlush. No matcher can
// see whether a request has ended, and a filter only for this would add 2% to the CPU time of each request.
func markEarly() *mutationv3.HeaderMutation {
	return set(markHeader, "%REQUEST_DURATION%"+earlyMark, overwrite)
}

// closeAfterFlush makes Envoy close a connection once the kernel has taken the last byte, however long that takes.
// A client that is still sending would then get a reset, so a response that precedes the end of its request
// gets a lingering close, unless it opens a tunnel. A response passes the filters in reverse order.
func closeAfterFlush(p *wire.Packer, m *hcmv3.HttpConnectionManager) {
	m.DelayedCloseTimeout = durationpb.New(0)
	describe := &headersv3.Mutations{ResponseMutations: []*mutationv3.HeaderMutation{set(markHeader, "%REQ(:METHOD)%;%RESPONSE_CODE_DETAILS%", overwrite)}}
	action := &compositev3.ExecuteFilterAction{FilterChain: &compositev3.FilterChainConfiguration{TypedConfig: []*corev3.TypedExtensionConfig{
		p.Extension(lingerFilter, &luav3.Lua{DefaultSourceCode: wire.Text(lingerScript), SharedVmId: lingerFilter}),
		p.Extension(lingerFilter+".describe", &headersv3.HeaderMutation{Mutations: describe}),
	}}}
	early := p.HasResponseHeader(markHeader, earlyMark)
	run := &matchv3.Matcher_OnMatch{OnMatch: &matchv3.Matcher_OnMatch_Action{Action: p.MatcherExtension(lingerFilter, action)}}
	filter := httpFilter(p, lingerFilter, &compositev3.Composite{Matcher: wire.When(early, run)})
	m.HttpFilters = append([]*hcmv3.HttpFilter{filter}, m.GetHttpFilters()...)
}

// configureClose lets HTTP/2 clients close first, because they send window updates for as long as they read.
// An HTTP/1 client must see a close at once, so applications get a manager for each protocol.
func (p Pod) configureClose(pack *wire.Packer, m *hcmv3.HttpConnectionManager) {
	if p.HTTP2 {
		m.DelayedCloseTimeout = durationpb.New(clientCloseTimeout)
		return
	}
	closeAfterFlush(pack, m)
	if p.Inbound && !p.Relayed {
		m.DrainTimeout = durationpb.New(peerCloseTimeout)
	}
}
