package hcm

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	matchv3 "github.com/cncf/xds/go/xds/type/matcher/v3"
	mutationv3 "github.com/envoyproxy/go-control-plane/envoy/config/common/mutation_rules/v3"
	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	luav3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/lua/v3"

	"aether.io/aether/internal/envoy/wire"
)

// Envoy's list of upgrades has no wildcard. With [Settings.AnyUpgrade], an upgrade therefore takes two steps:
//
//  1. selectScope replaces the protocol with one that Envoy accepts. It also makes the first route lookup fail, because
//     routes must see the client's protocol.
//  2. restoreUpgrade undoes both, or rejects a forbidden protocol. The fallback script then finds the route.
//
// The filter is named FallbackFilter, so Envoy does not create it for requests that find their route at once.

const (
	// standInUpgrade also precedes the scope key. No key starts with it, because namespaces have no capitals.
	standInUpgrade = "WebSocket"
	savedUpgrade   = envoyHeaders + "aether-upgrade"
)

// selectScope returns the early mutations that set ScopeHeader.
func (c Config) selectScope() []*mutationv3.HeaderMutation {
	if !c.AnyUpgrade {
		return []*mutationv3.HeaderMutation{set(ScopeHeader, c.firstKey(), overwrite)}
	}
	const protocol = "%REQ(upgrade)%"
	return []*mutationv3.HeaderMutation{
		set(savedUpgrade, protocol, add),
		set("upgrade", standInUpgrade, corev3.HeaderValueOption_OVERWRITE_IF_EXISTS),
		set(ScopeHeader, protocol+c.firstKey(), overwrite),
	}
}

// restoreScript follows the sets "listed" and "forbidden", and applies [Settings.AdmitsUpgrade]. It cannot ignore an
// upgrade, because the codec has stopped parsing HTTP. It leaves the key with which fallbackScript tries all scopes of the
// table. Envoy has removed the Upgrade header if Connection does not name it.
const restoreScript = `local standIn, saved, scope = "` + standInUpgrade + `", "` + savedUpgrade + `", "` + ScopeHeader + `"

function envoy_on_request(handle)
  local headers = handle:headers()
  if headers:get("upgrade") then
    local protocol = headers:get(saved) or ""
    for word in protocol:lower():gmatch("%w+") do
      if forbidden[word] and not listed[protocol:lower()] then
        return handle:respond({[":status"] = "403"}, "The proxy does not allow this upgrade.")
      end
    end
    headers:replace("upgrade", protocol)
  end
  headers:remove(saved)
  local key = headers:get(scope)
  local bar = key:find("|", 1, true)
  headers:replace(scope, key:sub(#standIn + 1, bar) .. "` + AnyHost + normalizedMark + `")
end
`

func (s Settings) restoreUpgrade(p *wire.Packer) wire.Message {
	script := luaSet("listed", s.upgrades()) + luaSet("forbidden", forbiddenUpgrades()) + restoreScript
	replaced := p.HasHeader("scope", ScopeHeader, &matchv3.StringMatcher{MatchPattern: &matchv3.StringMatcher_Prefix{Prefix: standInUpgrade}})
	return onlyIf(p, replaced, FallbackFilter, &luav3.Lua{DefaultSourceCode: wire.Text(script), SharedVmId: "aether.upgrade"})
}

// luaSet declares a table with the given ASCII keys.
func luaSet(name string, keys []string) string {
	entries := make([]string, len(keys))
	for i, key := range keys {
		entries[i] = fmt.Sprintf("[%q] = true", key)
	}
	return "local " + name + " = {" + strings.Join(entries, ", ") + "}\n"
}

var protocolWord = regexp.MustCompile(`[a-z0-9]+`)

// AdmitsUpgrade reports whether the proxy forwards an upgrade. An unlisted protocol must not have a forbidden one among
// its words, because backends differ in how they split the header.
func (s Settings) AdmitsUpgrade(protocol string) bool {
	protocol = strings.ToLower(protocol)
	return slices.Contains(s.upgrades(), protocol) ||
		s.AnyUpgrade && !slices.ContainsFunc(protocolWord.FindAllString(protocol, -1), isForbiddenUpgrade)
}
