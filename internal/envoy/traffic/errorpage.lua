-- Replaces the bodies of error responses. The filter context maps each status to the key of its page.
local state = "aether.error_page"
local fetch_milliseconds = 2000
local max_held_bytes = 1024 * 1024 -- the default buffer limit of a request

-- These describe the original body. A Content-Security-Policy is kept, because a route may require it.
local stale = {
  "content-encoding", "content-language", "content-disposition", "content-digest", "repr-digest", "etag", "last-modified",
}

function envoy_on_request(handle)
  local headers = handle:headers()
  if (headers:get("content-type") or ""):sub(1, 16) == "application/grpc" then
    return
  end
  handle:streamInfo():dynamicMetadata():set(state, "request", {
    method = headers:get(":method"), host = headers:get(":authority"), uri = headers:get(":path"),
    accept = headers:get("accept"), id = headers:get("x-request-id"),
  })
end

-- Returns the body and type of a page from its Service, or else the inline ones.
local function fetch(handle, page, status, request)
  local kind, namespace, route = handle:streamInfo():routeName():match("^([^/]-):?([^/:]*)/([^/]*)")
  local headers, body = handle:httpCall(page.cluster, {
    [":method"] = "GET", [":authority"] = request.host, [":path"] = page.path,
    ["accept"] = request.accept, ["x-format"] = request.accept, ["x-code"] = status, ["x-original-uri"] = request.uri,
    ["x-request-id"] = request.id, ["x-namespace"] = namespace, ["x-route-name"] = route,
    ["x-ingress-name"] = kind == "ingress" and route or nil,
  }, "", fetch_milliseconds)
  -- Envoy's own 503 and 504 lack the service time.
  local served = headers["x-envoy-upstream-service-time"] and not headers["content-encoding"]
  if served and body and (headers[":status"] == "200" or headers[":status"] == status) then
    return body, headers["content-type"] or page.type
  end
  return page.body, page.type
end

-- Sends a body in place of the first chunk of the original one, and discards the other chunks.
local function replace_chunks(handle, body)
  for chunk in handle:bodyChunks() do
    chunk:setBytes(body)
    body = ""
  end
  if body ~= "" then
    handle:body(true):setBytes(body)
  end
end

function envoy_on_response(handle)
  local status = handle:headers():get(":status")
  local key = handle:filterContext():get(status)
  local saved = key and handle:streamInfo():dynamicMetadata():get(state)
  if not saved then -- also if an earlier filter denied the request
    return
  end
  local page = handle:filterContext():get(key)
  local body, media_type = page.body, page.type
  local held = page.cluster and (tonumber(handle:headers():get("content-length") or "") or 0) <= max_held_bytes
  if held then
    handle:body() -- a script cannot replace the chunks that arrive during its call
    body, media_type = fetch(handle, page, status, saved.request)
  end
  if not body then
    return
  end
  local headers = handle:headers()
  for _, name in ipairs(stale) do
    headers:remove(name)
  end
  headers:replace("content-type", media_type)
  headers:replace("content-length", #body)
  if saved.request.method == "HEAD" then
    return
  elseif held then
    handle:body(true):setBytes(body)
  else
    replace_chunks(handle, body)
  end
end
