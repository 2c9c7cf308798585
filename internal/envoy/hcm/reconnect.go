package hcm

import (
	routev3 "github.com/envoyproxy/go-control-plane/envoy/config/route/v3"
	luav3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/lua/v3"
	hcmv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/network/http_connection_manager/v3"

	"aether.io/aether/internal/envoy/wire"
)

const reconnectFilter = "aether.reconnect"

// reconnectScript spares a connection that was opened for another host, which it still serves.
const reconnectScript = `function envoy_on_request(handle)
  local host = (handle:headers():get(":authority") or ""):match("^[^:]*"):lower()
  local info = handle:streamInfo()
  local name = info:requestedServerName()
  if host == name or host == name .. "." then
    info:drainConnectionUponCompletion()
  end
end
`

// reconnect returns a filter that does nothing until a route gives it a script.
func reconnect(p *wire.Packer) *hcmv3.HttpFilter {
	return httpFilter(p, reconnectFilter, &luav3.Lua{})
}

// Reconnect makes a route that responds with 421 end the connection gracefully, if the host has moved to another filter
// chain since the handshake. Most clients other than browsers would keep using that connection.
func Reconnect(p *wire.Packer, m *routev3.Route) {
	script := &luav3.LuaPerRoute_SourceCode{SourceCode: wire.Text(reconnectScript)}
	wire.ConfigureFilter(m, reconnectFilter, p.Pack(&luav3.LuaPerRoute{Override: script, SharedVmId: reconnectFilter}))
}
