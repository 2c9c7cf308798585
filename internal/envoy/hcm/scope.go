package hcm

import (
	"strings"

	hcmv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/network/http_connection_manager/v3"

	"aether.io/aether/internal/envoy/wire"
)

const (
	// scopesName is the name of the scoped_routes configuration. It is identical on all listeners, so
	// Envoy subscribes to the scopes once and stores one copy.
	scopesName = "aether"

	// ScopeHeader carries the scope key from the early header mutation to route lookup. A value sent
	// by the client is overwritten, and the header is removed before forwarding.
	ScopeHeader = "x-aether-scope"

	// FallbackFilter is the name of the Lua filter that retries a failed scope lookup. Every scope
	// disables the filters with this name, so they run only for requests that matched no route.
	FallbackFilter = "aether.miss"

	// AnyHost is the host part of the scope key when one scope holds all hosts of a table.
	AnyHost = "*"

	// OtherHosts is the host part of the fallback scope's key in per-host mode. It is not a valid
	// hostname. It differs from AnyHost because, after a table switches modes, draining connections
	// still use the old mode's key and must not find a scope with a different set of hosts.
	OtherHosts = "*others"

	// authority is the Envoy format string for the request's host.
	authority = "%REQ(:AUTHORITY)%"
)

// fallbackScript is the Lua script that runs when a request matches no route. That happens if the host has
// upper-case letters, ends in a dot, has no scope of its own, or has no rule for the request. The script
// retries with the normalized host, then with the table's fallback scope.
//
// The call to handle:metadata() triggers the new lookup; routeName() alone would return the old
// result. All routes are named, so an empty name means no match. The table name comes from the first
// part of the scope header, which clients cannot control. The script uses no Lua patterns, because
// LuaJIT does not compile them.
const fallbackScript = `function envoy_on_request(handle)
  local headers = handle:headers()
  local key = headers:get("` + ScopeHeader + `") or ""
  local bar = key:find("|", 1, true)
  if bar == nil then
    return
  end
  local prefix, host = key:sub(1, bar), key:sub(bar + 1, (key:find("` + keyEnd + `", bar, true) or 0) - 1)
  local plain = host:lower()
  if plain:sub(-1) == "." then
    plain = plain:sub(1, -2)
  end
  if plain ~= host then
    headers:replace("` + ScopeHeader + `", prefix .. plain)
    handle:clearRouteCache()
    handle:metadata()
    if handle:streamInfo():routeName() ~= "" then
      return
    end
  end
  headers:replace("` + ScopeHeader + `", prefix .. "` + OtherHosts + `")
  handle:clearRouteCache()
end
`

// ScopeKey returns the scope key for a table and host. The key is also the scope's resource name.
func ScopeKey(table, host string) string { return table + "|" + host }

// Lookup returns two ScopeHeader values: the one that a filter chain must set for requests to reach
// the scope with the given key, and the one that the same table sets in the other scope mode. Both are
// empty if no request can reach the scope.
func Lookup(key string) (current, otherMode string) {
	table, host, ok := strings.Cut(key, "|")
	if !ok || strings.Contains(key, keyEnd) {
		return "", ""
	}
	single, perHost := ScopeKey(table, AnyHost), ScopeKey(table, authority)
	if host == AnyHost {
		return single, perHost
	}
	return perHost, single
}

// scopedRoutes returns the scope lookup configuration, which is the same for all filter chains and
// both scope modes. The key is truncated at the first separator, if there is one. Gateways use keyEnd,
// which removes the port. An IPv6 literal is truncated too, and falls back to OtherHosts. Table names and
// hostnames never contain keyEnd.
func scopedRoutes(separator string) *hcmv3.ScopedRoutes {
	extractor := &hcmv3.ScopedRoutes_ScopeKeyBuilder_FragmentBuilder_HeaderValueExtractor{
		Name:             ScopeHeader,
		ElementSeparator: separator,
		ExtractType:      &hcmv3.ScopedRoutes_ScopeKeyBuilder_FragmentBuilder_HeaderValueExtractor_Index{Index: 0},
	}
	return &hcmv3.ScopedRoutes{
		Name: scopesName,
		ScopeKeyBuilder: &hcmv3.ScopedRoutes_ScopeKeyBuilder{
			Fragments: []*hcmv3.ScopedRoutes_ScopeKeyBuilder_FragmentBuilder{{
				Type: &hcmv3.ScopedRoutes_ScopeKeyBuilder_FragmentBuilder_HeaderValueExtractor_{HeaderValueExtractor: extractor},
			}},
		},
		RdsConfigSource: wire.ADS(0), // required but unused, because routes are inline
		ConfigSpecifier: &hcmv3.ScopedRoutes_ScopedRds{ScopedRds: &hcmv3.ScopedRds{ScopedRdsConfigSource: wire.ADS(0)}},
	}
}
