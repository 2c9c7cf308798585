package hcm

import (
	matchv3 "github.com/cncf/xds/go/xds/type/matcher/v3"
	luav3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/lua/v3"
	hcmv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/network/http_connection_manager/v3"

	"aether.io/aether/internal/envoy/wire"
)

// normalizedMark ends the scope header after fallbackScript has normalized the host. It is not part of the key.
// A client cannot add it, because Envoy rejects an authority with a space.
const normalizedMark = keyEnd + " normalized"

// fallbackScript is the Lua script that runs when a request matches no route. That happens if the host has
// upper-case letters, ends in a dot, has no scope of its own, or has no rule for the request. It also happens if the
// table has switched its mode since the connection opened.
//
// The script selects the table's fallback scope only after the normalized host and the single scope have no route.
// The scopes of the hosts can be incomplete for as long as the single scope exists.
//
// Envoy looks the route up before it starts a script, and in the script's first call to handle:metadata(). A host that
// needs one more lookup passes the script twice. All routes are named, so an empty name means no match. The table name
// comes from the first part of the scope header, which clients cannot control. The script uses no Lua patterns, because
// LuaJIT does not compile them.
const fallbackScript = `local mark = "` + normalizedMark + `"

local function element(text, from)
  return text:sub(from, (text:find("` + keyEnd + `", from, true) or 0) - 1)
end

local function normalize(host)
  host = host:lower()
  return host:sub(-1) == "." and host:sub(1, -2) or host
end

function envoy_on_request(handle)
  local headers = handle:headers()
  local key = headers:get("` + ScopeHeader + `") or ""
  local bar = key:find("|", 1, true)
  local again = key:sub(-#mark) == mark
  if bar == nil or again and handle:streamInfo():routeName() ~= "" then
    return
  end
  local prefix, tried, untried = key:sub(1, bar), element(key, bar + 1), "` + AnyHost + `"
  if tried == untried then
    untried = normalize(element(headers:get(":authority") or "", 1))
  elseif not again and normalize(tried) ~= tried then
    return headers:replace("` + ScopeHeader + `", prefix .. normalize(tried) .. mark)
  end
  headers:replace("` + ScopeHeader + `", prefix .. untried)
  handle:metadata()
  if handle:streamInfo():routeName() == "" then
    headers:replace("` + ScopeHeader + `", prefix .. "` + OtherHosts + `")
  end
end
`

// fallbackFilters returns both passes of fallbackScript. A change of a header clears the route cache.
func fallbackFilters(p *wire.Packer) []*hcmv3.HttpFilter {
	script := &luav3.Lua{DefaultSourceCode: wire.Text(fallbackScript), SharedVmId: FallbackFilter}
	normalized := p.HasHeader("scope", ScopeHeader, &matchv3.StringMatcher{
		MatchPattern: &matchv3.StringMatcher_Suffix{Suffix: normalizedMark},
	})
	return []*hcmv3.HttpFilter{
		httpFilter(p, FallbackFilter, script),
		httpFilter(p, FallbackFilter, onlyIf(p, normalized, FallbackFilter, script)),
	}
}
