-- Replaces the bodies of error responses. The filter context maps each status to the key of its page.
local state = "aether.error_page"
local fetch_milliseconds = 2000
local max_held_bytes = 1024 * 1024 -- the default buffer limit of a request

-- These describe the original body. A Content-Security-Policy is kept, because a route may require it.
local stale = {
  "content-encoding", "content-language", "content-disposition", "content-digest", "repr-digest", "etag", "last-modified",
}

-- These belong to the proxy or to a connection, so a whole page does not change them.
local managed = {
  ["alt-svc"] = true, ["connection"] = true, ["keep-alive"] = true, ["proxy-connection"] = true, ["server"] = true,
  ["trailer"] = true, ["transfer-encoding"] = true, ["upgrade"] = true,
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

-- Returns the headers and the body of a page from its Service, or nothing.
local function fetch(handle, page, status, request)
  local kind, namespace, route = handle:streamInfo():routeName():match("^([^/]-):?([^/:]*)/([^/]*)")
  local sent = {
    [":method"] = "GET", [":authority"] = request.host, [":path"] = page.path,
    ["accept"] = request.accept, ["x-format"] = request.accept, ["x-code"] = status, ["x-original-uri"] = request.uri,
    ["x-request-id"] = request.id, ["x-namespace"] = namespace, ["x-route-name"] = route,
    ["x-ingress-name"] = kind == "ingress" and route or nil,
  }
  if page.whole then
    sent["x-forwarded-for"] = handle:streamInfo():downstreamRemoteAddress():match("^%[?(.-)%]?:%d+$")
    for name, value in pairs(page.whole.request) do
      sent[name] = value
    end
  end
  local headers, body = handle:httpCall(page.cluster, sent, "", {
    timeout_ms = fetch_milliseconds, return_duplicate_headers = page.whole ~= nil, send_xff = not page.whole,
  })
  if not headers["x-envoy-upstream-service-time"] then -- Envoy's own 503 and 504 lack it
    return
  elseif page.whole then
    return headers, body or ""
  elseif body and not headers["content-encoding"] and (headers[":status"] == "200" or headers[":status"] == status) then
    return headers, body
  end
end

-- Gives a response the status and the headers of a page. A client still needs the challenge of a 401.
local function replace_headers(headers, fetched, kept)
  local function changes(name)
    return not (managed[name] or kept[name] or name:find("^:") or name:find("^x%-envoy%-") or name:find("^x%-aether%-"))
  end
  local old = {}
  for name in pairs(headers) do
    old[#old + 1] = name
  end
  for _, name in ipairs(old) do
    if changes(name) and name ~= "www-authenticate" then
      headers:remove(name)
    end
  end
  for name, values in pairs(fetched) do
    if changes(name) then
      for _, value in ipairs(type(values) == "table" and values or { values }) do
        headers:add(name, value)
      end
    end
  end
  headers:replace(":status", fetched[":status"])
end

-- Reports whether a response comes from a backend, if only the proxy's own responses get a page.
local function is_exempt(handle)
  local name = handle:filterContext():get("source")
  if not name then
    return false
  end
  local source = handle:headers():get(name)
  handle:headers():remove(name)
  return source == "via_upstream"
end

-- Sends a body in place of the first chunk of the original one, and discards the other chunks.
-- Envoy 1.40 crashes if a script adds a body to a response that has only trailers.
local function replace_chunks(handle, body)
  for chunk in handle:bodyChunks() do
    chunk:setBytes(body)
    body = ""
  end
  if body ~= "" and not handle:trailers() then
    handle:body(true):setBytes(body)
  end
end

function envoy_on_response(handle)
  local exempt = is_exempt(handle)
  local status = handle:headers():get(":status")
  local key = handle:filterContext():get(status)
  local saved = key and handle:streamInfo():dynamicMetadata():get(state)
  if exempt or not saved then -- also if an earlier filter denied the request
    return
  end
  local page = handle:filterContext():get(key)
  local fetched, body
  local length = tonumber(handle:headers():get("content-length") or "") or 0
  local held = page.cluster and length <= max_held_bytes
  if held then
    local original = handle:body() -- a script cannot replace the chunks that arrive during its call
    if not original and handle:trailers() then
      return
    end
    fetched, body = fetch(handle, page, status, saved.request)
  end
  body = body or page.body
  if not body then
    return
  end
  local headers = handle:headers()
  if fetched and page.whole then
    replace_headers(headers, fetched, page.whole.kept)
  else
    for _, name in ipairs(stale) do
      headers:remove(name)
    end
    headers:replace("content-type", fetched and fetched["content-type"] or page.type)
  end
  if page.status then
    headers:replace(":status", page.status)
  end
  headers:replace("content-length", #body)
  if saved.request.method == "HEAD" then
    return
  elseif held then
    handle:body(true):setBytes(body)
  else
    if length == 0 then -- only trailers may follow, and the client would wait for the page
      headers:remove("content-length")
    end
    replace_chunks(handle, body)
  end
end
