-- Serves Envoy's own TCP sockets to the process next to it (ADRs 0041, 0100 and 0103). It continues syscalls.lua.
-- envoyadmin.SocketClient describes the requests and their results.

-- A page keeps the worker busy for a few milliseconds.
local PAGE = 4096
-- A socket is only counted if its buffers and all that it has received are smaller than this.
local LIGHT = 16384
-- A lost peer has left this many retransmissions or probes unanswered. Silence alone does not show that, because
-- the probes of a receiver that is not reading are up to 2 minutes apart.
local UNANSWERED = 3

-- Visits one page of descriptors. Returns the first one of the next page, or 0.
local function scan(first, visit)
  local limit = descriptors()
  local after = math.min(first + PAGE, limit)
  for fd = first, after - 1 do
    visit(fd)
  end
  return after < limit and after or 0
end

-- Another worker can reuse the descriptor at any time. The cookie is read first, so that a new connection
-- is never aborted for the buffers of an old one.
local function inspect(fd, page)
  local id = cookie_of(fd)
  local is_tcp = id ~= 0 and read(fd, IPPROTO_TCP, TCP_INFO, info) and read(fd, SOL_SOCKET, SO_MEMINFO, memory)
  if not is_tcp then
    return
  end
  local bytes = memory.rmem_alloc + memory.wmem_queued + math.max(memory.fwd_alloc, 0)
  page.count = page.count + 1
  page.memory = page.memory + bytes
  if info.state == TCP_LISTEN then
    table.insert(page.ports, port_of(fd, ffi.C.getsockname))
  elseif bytes >= LIGHT or info.bytes_received >= LIGHT then
    table.insert(page.sockets, string.format(
      '{"fd":%d,"cookie":%d,"port":%d,"memory":%d,"unread":%d,"unsent":%d,"sent":%d,"received":%d,"sentAgo":%d,"receivedAgo":%d}',
      fd, id, port_of(fd, ffi.C.getsockname), bytes, memory.rmem_alloc, info.notsent_bytes,
      tonumber(info.bytes_acked), tonumber(info.bytes_received), info.last_data_sent, info.last_data_recv))
  end
end

local function list(first)
  local page = {count = 0, memory = 0, ports = {}, sockets = {}}
  local next_fd = scan(first, function(fd) inspect(fd, page) end)
  return string.format('{"next":%d,"count":%d,"memory":%d,"ports":[%s],"sockets":[%s]}',
    next_fd, page.count, page.memory, table.concat(page.ports, ","), table.concat(page.sockets, ","))
end

-- Returns a test for sockets that have one of the ports at the end that get_name selects.
local function has_port(ports, get_name)
  local wanted = {}
  for port in ports:gmatch("%d+") do
    wanted[tonumber(port)] = true
  end
  return function(fd) return wanted[port_of(fd, get_name)] end
end

-- Reports whether the peer of a connection has not answered for the socket's total keepalive time.
local function is_lost(fd)
  local is_open = read(fd, IPPROTO_TCP, TCP_INFO, info) and info.state ~= TCP_SYN_SENT and info.state ~= TCP_CLOSE
  if not is_open or math.max(info.retransmits, info.probes) < UNANSWERED then
    return false
  end
  local limit = keepalive_time(fd)
  return limit and math.min(info.last_ack_recv, info.last_data_recv) >= limit
end

-- Returns the connections that pass a test.
local function find(first, test)
  local found = {}
  local next_fd = scan(first, function(fd)
    if not test(fd) then
      return
    end
    local id = cookie_of(fd)
    local peer = peer_of(fd)
    -- The descriptor may have been reused before the cookie was read.
    local matches = peer and test(fd) and read(fd, IPPROTO_TCP, TCP_INFO, info)
    if matches then
      table.insert(found, string.format('{"fd":%d,"cookie":%d,"port":%d,"peer":"%s"}', fd, id, port_of(fd, ffi.C.getsockname), peer))
    end
  end)
  return string.format('{"next":%d,"sockets":[%s]}', next_fd, table.concat(found, ","))
end

-- Calls a function for each line of the form FD:COOKIE. Returns the cookies for which its result was true.
local function filter(sockets, call)
  local cookies = {}
  for fd, id in sockets:gmatch("(%d+):(%d+)") do
    local selected = call(tonumber(fd), tonumber(id))
    if selected then
      table.insert(cookies, id)
    end
  end
  return "[" .. table.concat(cookies, ",") .. "]"
end

local function change(sockets, action, argument)
  return filter(sockets, function(fd, id)
    local copy = duplicate(fd, id)
    if not copy then
      return false
    end
    local changed = action(copy, argument)
    ffi.C.close(copy)
    return changed
  end)
end

-- The receiver is a neighbor of this listener's socket, so a request cannot send the descriptors elsewhere.
local function share(sockets, own_path)
  local copies = {}
  local cookies = filter(sockets, function(fd, id)
    local copy = duplicate(fd, id)
    copies[#copies + 1] = copy
    return copy
  end)
  local sent = send_descriptors(own_path:match(".*/") .. "share.sock", copies)
  for _, copy in ipairs(copies) do
    ffi.C.close(copy)
  end
  return sent and cookies
end

local handlers = {
  ["/sockets"] = list,
  ["/connections"] = function(first) return find(first, peer_of) end,
  ["/accepted"] = function(first, ports) return find(first, has_port(ports, ffi.C.getsockname)) end,
  ["/connected"] = function(first, ports) return find(first, has_port(ports, ffi.C.getpeername)) end,
  ["/lost"] = function(first) return find(first, is_lost) end,
  ["/closed"] = function(_, sockets) return filter(sockets, function(fd, id) return cookie_of(fd) ~= id end) end,
  ["/abort"] = function(_, sockets) return change(sockets, abort) end,
  ["/shrink"] = function(bytes, sockets) return change(sockets, fix_receive_buffer, bytes) end,
  ["/share"] = function(_, sockets, request) return share(sockets, request:streamInfo():downstreamLocalAddress()) end,
}

-- After an error, the request reaches the router, which answers 404.
function envoy_on_request(request)
  if not ffi then
    declare()
  end
  local path, query = request:headers():get(":path"):match("^([^?]*)%??(.*)")
  local body = request:body()
  local result = handlers[path](tonumber(query), body and body:getBytes(0, body:length()) or "", request)
  request:respond({[":status"] = result and "200" or "503"}, result or "")
end
