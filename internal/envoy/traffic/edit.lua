-- Edits the redirects and cookies of responses. The filter context holds the edits.

-- Returns nil unless the text starts with edit.from.
local function replace_prefix(text, edit)
  if edit and text:sub(1, #edit.from) == edit.from then
    return edit.to .. text:sub(#edit.from + 1)
  end
end

local function edit_redirects(headers, edit)
  local location = headers:get("location")
  location = location and replace_prefix(location, edit)
  if location then
    headers:replace("location", location)
  end
  local delay, url = (headers:get("refresh") or ""):match("^(.-[Uu][Rr][Ll]=)(.*)$")
  url = url and replace_prefix(url, edit)
  if url then
    headers:replace("refresh", delay .. url)
  end
end

-- A single pattern would take quadratic time on white space.
local function trim(text)
  local first = text:find("%S")
  return first and text:match("^.*%S", first) or ""
end

-- Splits name=value. The name is in lower case.
local function split(text)
  local name, value = text:match("^([^=]*)=?(.*)$")
  return trim(name):lower(), trim(value)
end

-- Replaces, adds or removes one attribute. The first part is the cookie itself.
local function set_attribute(parts, name, text)
  local found = false
  for i = #parts, 2, -1 do
    local own = split(parts[i])
    if own == name and text == "" then
      table.remove(parts, i)
    elseif own == name then
      parts[i], found = text:find("=", 1, true) and text or parts[i], true
    end
  end
  if not found and text ~= "" then
    table.insert(parts, text)
  end
end

local function edit_cookie(line, edits)
  local parts = {}
  for part in line:gmatch("[^;]+") do
    table.insert(parts, trim(part))
  end
  local cookie = split(parts[1] or "")
  if edits.except and (cookie .. "-"):sub(1, #edits.except + 1) == edits.except .. "-" then
    return line
  end
  local seen = {}
  for i = #parts, 2, -1 do -- clients use the last attribute with a name
    local name, value = split(parts[i])
    local new = name == "path" and replace_prefix(value, edits.path)
    if name == "domain" and edits.domain and value:lower():match("^%.?(.*)$") == edits.domain.from then
      new = value:match("^%.?") .. edits.domain.to
    end
    if new and not seen[name] then
      parts[i] = parts[i]:match("^[^=]*") .. "=" .. new
    end
    seen[name] = true
  end
  for _, rule in ipairs(edits.flags or {}) do
    if rule.cookie == "" or rule.cookie == cookie then
      for _, flag in ipairs(rule.flags) do
        set_attribute(parts, flag.name, flag.text)
      end
      break
    end
  end
  return table.concat(parts, "; ")
end

function envoy_on_response(handle)
  local headers, lines = handle:headers(), {}
  for i = 1, headers:getNumValues("set-cookie") do
    lines[i] = headers:getAtIndex("set-cookie", i - 1)
  end
  local cookies = #lines > 0 and handle:filterContext():get("cookies")
  if cookies then
    headers:remove("set-cookie")
    for _, line in ipairs(lines) do
      headers:add("set-cookie", edit_cookie(line, cookies))
    end
  end
  edit_redirects(headers, handle:filterContext():get("redirect"))
end
