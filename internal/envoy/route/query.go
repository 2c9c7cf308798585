package route

import (
	"slices"
	"strings"

	luav3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/lua/v3"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"aether.io/aether/internal/envoy/stage"
	"aether.io/aether/internal/envoy/wire"
)

// Envoy appends the request's query to a substituted path, with a second "?" if that path has a query too. A
// script corrects this (ADR 0076). It finds its instruction in the route's name, where no object name can put a "+".
const (
	dropQuery  = "+drop-query"  // remove the query from the request
	embedQuery = "+embed-query" // change the request's path to <path>/^&<query>^<path>, for the substitution to read
	joinQuery  = "+join-query"  // change the second "?" of the Location header to "&"

	// embeddedQuery matches the text before the second copy of the path. A normalized path has no "^". The first
	// copy is for the session filter, which compares it with the cookie's path.
	embeddedQuery = `^[^^]*\^(.*)\^`

	// loggedPath keeps an embedded query out of the access log if a request fails before the substitution.
	loggedPath = "x-envoy-original-path"

	queryMetadata = "aether.query"
)

const queryScript = `local function wants(handle, change)
  return handle:streamInfo():routeName():find(change, 1, true) ~= nil
end

local function save(handle, path, query)
  local metadata = handle:streamInfo():dynamicMetadata()
  metadata:set("` + queryMetadata + `", "target", handle:headers():get(":path"))
  metadata:set("` + queryMetadata + `", "path", path)
  metadata:set("` + queryMetadata + `", "query", query)
end

function envoy_on_request(handle)
  local headers = handle:headers()
  local path, query = headers:get(":path"):match("^([^?]*)%??(.*)$")
  if wants(handle, "` + embedQuery + `") then
    save(handle, path, query)
    if query ~= "" then
      query = "&" .. query:gsub("%?", "%%3F")
    end
    headers:replace("` + loggedPath + `", path)
    headers:replace(":path", path .. "/^" .. query .. "^" .. path)
  elseif wants(handle, "` + dropQuery + `") then
    save(handle, path, query)
    headers:replace(":path", path)
  elseif wants(handle, "` + joinQuery + `") then
    handle:streamInfo():dynamicMetadata():set("` + queryMetadata + `", "join", true)
  end
end

function envoy_on_response(handle)
  local location = handle:headers():get("location")
  if location and handle:streamInfo():dynamicMetadata():get("` + queryMetadata + `") then
    handle:headers():replace("location", (location:gsub("^([^?]*%?[^?]*)%?", "%1&")))
  end
end
`

func (c CaptureConfig) queryChange() string {
	switch {
	case c.DropQuery:
		return dropQuery
	case !strings.Contains(c.Template, "?"):
		return ""
	case c.Redirect != nil:
		return joinQuery
	}
	return embedQuery
}

// beforeQueryChange makes headers read the path and the query as they were before the script changed them.
func beforeQueryChange(list []ComputedHeader) []ComputedHeader {
	names := map[Part]string{{RequestHeader, Target}: "target", {Kind: PathOnly}: "path", {Kind: QueryOnly}: "query"}
	list = slices.Clone(list)
	for i := range list {
		list[i].Value = slices.Clone(list[i].Value)
		for j, p := range list[i].Value {
			if name, changes := names[p]; changes {
				list[i].Value[j] = Part{saved, name}
			}
		}
	}
	return list
}

// ChangesQuery reports whether the capture needs [QueryChain].
func (c Capture) ChangesQuery() bool { return c.query != "" }

// QueryChain returns the filter for all captures that change the query. It must follow the filters that read the path.
func QueryChain() (stage.Chain, error) {
	chain, err := stage.New(stage.Query, &luav3.Lua{DefaultSourceCode: wire.Text(queryScript), ClearRouteCache: wrapperspb.Bool(false), SharedVmId: "aether.query"})
	return chain.NeverPausing(), err
}

// ChangeQuery predicts the effect of [QueryChain] on the named Envoy route. It returns the path to substitute, and
// the text that follows the result. query is empty or starts with "?".
func ChangeQuery(name, path, query string) (newPath, suffix string) {
	switch {
	case strings.Contains(name, dropQuery):
		return path, ""
	case strings.Contains(name, joinQuery):
		return path, strings.Replace(query, "?", "&", 1)
	case strings.Contains(name, embedQuery):
		if query = strings.TrimPrefix(query, "?"); query != "" {
			query = "&" + strings.ReplaceAll(query, "?", "%3F")
		}
		return path + "/^" + query + "^" + path, ""
	}
	return path, query
}
