-- Caches and applies the decisions of the auth service. The script runs before and after the filter that asks the
-- service. It cannot allow a request by failing, because only its last step makes Envoy skip that filter.

-- Two generations of decisions, for all policies of one worker. The older is dropped when the newer is full.
local recent, older, size = {}, {}, 0

-- Returns the cache key of a request. With a login, it also returns the cookies that are for the backend.
local function read(headers, policy)
  local key = policy.check .. "\n" .. headers:get(":authority") .. "\n" .. (headers:get("authorization") or "")
  if policy.header then
    key = key .. "\n" .. (headers:get(policy.header) or "")
  end
  if not policy.prefix then
    return key
  end
  local kept = {}
  for line = 0, headers:getNumValues("cookie") - 1 do
    local text, from = headers:getAtIndex("cookie", line), 1
    while from <= #text do
      local to = text:find(";", from, true) or #text + 1
      while text:byte(from) == 32 or text:byte(from) == 9 do
        from = from + 1
      end
      local cookie = text:sub(from, to - 1)
      if cookie:sub(1, 16) == policy.prefix then
        key = key .. "\n;" .. cookie
      elseif policy.binding or cookie:sub(1, 7) ~= "aether-" or cookie:sub(16, 23) ~= "-session" then
        kept[#kept + 1] = cookie
      end
      from = to + 1
    end
  end
  return key, kept
end

local function apply(headers, metadata, decision, cookies)
  for name, value in pairs(decision.headers) do
    if value then
      headers:replace(name, value)
    else
      headers:remove(name)
    end
  end
  if cookies then
    cookies[#cookies + 1] = decision.cookies
    headers:remove("cookie")
    if #cookies > 0 then
      headers:add("cookie", table.concat(cookies, "; "))
    end
  end
  if decision.claims then
    metadata:set("envoy.filters.http.jwt_authn", "claims", decision.claims)
  end
end

local function look_up(handle, policy)
  local headers = handle:headers()
  if policy.prefix then
    local path = headers:get(":path")
    path = path:sub(1, (path:find("?", 1, true) or 0) - 1)
    if path == policy.callback or path == policy.logout then
      return
    end
  end
  local key, cookies = read(headers, policy)
  local decision = recent[key] or older[key]
  if decision and os.time() < decision.expiry then
    local metadata = handle:streamInfo():dynamicMetadata()
    apply(headers, metadata, decision, cookies)
    metadata:set("aether.auth", "cached", policy.check)
  end
end

local function store(handle)
  local metadata = handle:streamInfo():dynamicMetadata()
  local decisions = metadata:get("envoy.filters.http.ext_authz")
  local policy = decisions and handle:filterContext():get("store")
  local decision = policy and decisions[policy.check]
  if not decision then
    return
  end
  local headers = handle:headers()
  local key, cookies = read(headers, policy)
  apply(headers, metadata, decision, cookies)
  if decision.expiry then
    if size > 4194304 then
      recent, older, size = {}, recent, 0
    end
    recent[key], size = decision, size + #key + decision.size
  end
end

function envoy_on_request(handle)
  local policy = handle:filterContext():get("look_up")
  if policy then
    look_up(handle, policy)
  else
    store(handle)
  end
end
