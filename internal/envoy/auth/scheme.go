package auth

import (
	luav3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/lua/v3"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"aether.io/aether/internal/envoy/wire"
)

const schemeScript = `local prefixes = {basic = "Basic ", bearer = "Bearer "}
function envoy_on_request(handle)
  local headers = handle:headers()
  local value = headers:get("authorization") or ""
  local sent, scheme = value:match("^((%a+) +)")
  local prefix = scheme and prefixes[scheme:lower()]
  if prefix and prefix ~= sent then
    headers:replace("authorization", prefix .. value:sub(#sent + 1))
  end
end`

// normalizeScheme rewrites the scheme in Authorization to the only spelling that Envoy's filters accept. RFC 9110, 11
// allows any case, and several spaces after it. The filter never pauses a request.
func normalizeScheme() *luav3.Lua {
	return &luav3.Lua{DefaultSourceCode: wire.Text(schemeScript), ClearRouteCache: wrapperspb.Bool(false), SharedVmId: "aether.scheme"}
}
