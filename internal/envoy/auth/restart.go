package auth

import (
	luav3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/lua/v3"
	"google.golang.org/protobuf/types/known/structpb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"aether.io/aether/internal/envoy/wire"
)

// restartScript deletes the cookies of a session that has no ID token, and lets the client repeat its request.
//
// The response to the refresh itself needs a second round, because the OAuth2 filter adds the new cookies to it
// last. The cookie "restarts" ends the loop with a provider that never issues an ID token: the JWT filter then
// responds with 401. The location is absolute, because a path that starts with // would name another host.
const restartScript = `function envoy_on_request(handle)
  local headers = handle:headers()
  if (headers:get("` + idTokenHeader + `") or "") ~= "" then
    return
  end
  local prefix = handle:filterContext():get("prefix")
  local cookies = headers:get("cookie") or ""
  local _, last = cookies:find(prefix .. "restarts=", 1, true)
  local restarts = last and tonumber(cookies:match("^%d", last + 1) or "") or 0
  if restarts >= 3 then
    return
  end
  local attributes = "; Path=/; Secure; HttpOnly; SameSite=Lax; Max-Age="
  local changes = {prefix .. "restarts=" .. (restarts + 1) .. attributes .. "10"}
  for _, name in ipairs({"hmac", "refresh", "refresh_chunks"}) do
    table.insert(changes, prefix .. name .. "=deleted" .. attributes .. "0")
  end
  handle:respond({
    [":status"] = "307",
    ["location"] = headers:get("x-forwarded-proto") .. "://" .. headers:get(":authority") .. headers:get(":path"),
    ["cache-control"] = "no-store",
    ["set-cookie"] = changes,
  }, "")
end
`

// restartFilter starts a new login if the session has no ID token. A provider may omit that token from the
// response to a refresh (OpenID Connect Core 1.0, 12.2). Envoy then drops the earlier token but keeps the session,
// which would never pass the JWT filter again (ADR 0069).
func (l Login) restartFilter() *luav3.Lua {
	return &luav3.Lua{
		DefaultSourceCode: wire.Text(restartScript),
		ClearRouteCache:   wrapperspb.Bool(false),
		SharedVmId:        "aether.login", // one interpreter for all policies and scopes
		FilterContext:     &structpb.Struct{Fields: map[string]*structpb.Value{"prefix": structpb.NewStringValue(l.cookiePrefix())}},
	}
}
