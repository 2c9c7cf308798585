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

	// stateHeader exists only inside lingerFilter. It starts with a digit if the whole request has arrived.
	stateHeader = envoyHeaders + "aether-state"
	stateFormat = "%REQUEST_DURATION%;%RESPONSE_CODE_DETAILS%"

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
  local state = headers:get("` + stateHeader + `")
  headers:remove("` + stateHeader + `")
  if state:find("^%d") or state:find(";http1.", 1, true) or info:protocol() == "HTTP/2" then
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

// closeAfterFlush makes Envoy close a connection once the kernel has taken the last byte, however long that takes.
// A client that is still sending would then get a reset, so a response that precedes the end of its request
// gets a lingering close. The filter is the first, so that it has seen each request that another one answers.
func closeAfterFlush(p *wire.Packer, m *hcmv3.HttpConnectionManager) {
	m.DelayedCloseTimeout = durationpb.New(0)
	mark := &headersv3.Mutations{ResponseMutations: []*mutationv3.HeaderMutation{set(stateHeader, stateFormat, overwrite)}}
	// A response passes the filters in reverse order.
	action := &compositev3.ExecuteFilterAction{FilterChain: &compositev3.FilterChainConfiguration{TypedConfig: []*corev3.TypedExtensionConfig{
		p.Extension(lingerFilter, &luav3.Lua{DefaultSourceCode: wire.Text(lingerScript), SharedVmId: lingerFilter}),
		p.Extension(lingerFilter+".mark", &headersv3.HeaderMutation{Mutations: mark}),
	}}}
	run := &matchv3.Matcher_OnMatch{OnMatch: &matchv3.Matcher_OnMatch_Action{Action: p.MatcherExtension(lingerFilter, action)}}
	filter := httpFilter(p, lingerFilter, &compositev3.Composite{Matcher: wire.When(mayAnswerEarly(p), run)})
	m.HttpFilters = append([]*hcmv3.HttpFilter{filter}, m.GetHttpFilters()...)
}

// mayAnswerEarly keeps the script, which adds an eighth to a request's CPU time, away from common requests: GET, and
// those that succeed without a body, with one below 10,000 bytes, or with gRPC. No matcher can see whether a request
// has ended, or whether it has chunks.
func mayAnswerEarly(p *wire.Packer) *predicate {
	prefix := func(text string) *matchv3.StringMatcher {
		return &matchv3.StringMatcher{MatchPattern: &matchv3.StringMatcher_Prefix{Prefix: text}}
	}
	brief := wire.AnyOf(
		p.HasHeader("length", "content-length", wire.MatcherRegex(`[0-9]{1,4}`)),
		p.HasHeader("type", "content-type", prefix("application/grpc")),
		methodIn(p, "HEAD", "OPTIONS", "DELETE"),
	)
	return wire.Not(wire.AnyOf(methodIn(p, "GET"), wire.AllOf(p.HasStatus(prefix("2")), brief)))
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
