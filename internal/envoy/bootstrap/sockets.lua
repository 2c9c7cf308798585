-- Lists and aborts Envoy's own TCP sockets (ADR 0041). Package envoyadmin describes the results.
--
--   GET /sockets?FD  returns one page of sockets, from a file descriptor on.
--   POST /abort      takes lines of the form FD:COOKIE.
--
-- The constants and layouts are those of Linux on amd64 and arm64.
local SOL_SOCKET, SO_MEMINFO, SO_COOKIE = 1, 55, 57
local IPPROTO_TCP, TCP_INFO, TCP_LISTEN = 6, 11, 10

-- A page keeps the worker busy for a few milliseconds.
local PAGE = 4096
-- A socket is only counted if its buffers and all that it has received are smaller than this.
local LIGHT = 16384

local ffi, size, info, memory, cookie, address

-- Runs with the first request, so that an Envoy without the FFI still starts.
local function declare()
  ffi = require("ffi")
  ffi.cdef([[
    int getsockopt(int fd, int level, int name, void *value, uint32_t *size);
    int getsockname(int fd, void *address, uint32_t *size);
    int connect(int fd, const void *address, uint32_t size);
    int dup(int fd);
    int close(int fd);
  ]])
  size = ffi.new("uint32_t[1]")
  cookie = ffi.new("uint64_t[1]")
  address = ffi.new("uint8_t[16]")
  memory = ffi.new("struct { int32_t rmem_alloc, rcvbuf, wmem_alloc, sndbuf, fwd_alloc, wmem_queued; }")
  info = ffi.new([[struct {
    uint8_t state, unused1[43];
    uint32_t last_data_sent, last_ack_sent, last_data_recv, unused2[16];
    uint64_t bytes_acked, bytes_received;
    uint32_t segs_out, segs_in, notsent_bytes;
  }]])
end

local function read(fd, level, name, value)
  size[0] = ffi.sizeof(value)
  return ffi.C.getsockopt(fd, level, name, value, size) == 0
end

local function cookie_of(fd)
  return read(fd, SOL_SOCKET, SO_COOKIE, cookie) and tonumber(cookie[0]) or 0
end

local function port_of(fd)
  size[0] = ffi.sizeof(address)
  ffi.C.getsockname(fd, address, size)
  return address[2] * 256 + address[3]
end

local function descriptors()
  local status = assert(io.open("/proc/self/status"))
  local text = status:read("*a")
  status:close()
  return tonumber(text:match("FDSize:%s*(%d+)"))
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
    table.insert(page.ports, port_of(fd))
  elseif bytes >= LIGHT or info.bytes_received >= LIGHT then
    table.insert(page.sockets, string.format(
      '{"fd":%d,"cookie":%d,"port":%d,"memory":%d,"unread":%d,"unsent":%d,"sent":%d,"received":%d,"sentAgo":%d,"receivedAgo":%d}',
      fd, id, port_of(fd), bytes, memory.rmem_alloc, info.notsent_bytes,
      tonumber(info.bytes_acked), tonumber(info.bytes_received), info.last_data_sent, info.last_data_recv))
  end
end

local function list(first)
  local page = {count = 0, memory = 0, ports = {}, sockets = {}}
  local limit = descriptors()
  local after = math.min(first + PAGE, limit)
  for fd = first, after - 1 do
    inspect(fd, page)
  end
  return string.format('{"next":%d,"count":%d,"memory":%d,"ports":[%s],"sockets":[%s]}',
    after < limit and after or 0, page.count, page.memory, table.concat(page.ports, ","), table.concat(page.sockets, ","))
end

-- Connecting to AF_UNSPEC resets a connection and frees its buffers. The descriptor stays open until Envoy
-- handles the reset. The duplicate cannot change between the check of the cookie and the reset.
local function abort(fd, id)
  local duplicate = ffi.C.dup(fd)
  if duplicate < 0 then
    return false
  end
  local result = -1
  if cookie_of(duplicate) == id then
    ffi.fill(address, ffi.sizeof(address))
    result = ffi.C.connect(duplicate, address, ffi.sizeof(address))
  end
  ffi.C.close(duplicate)
  return result == 0
end

local function abort_all(sockets)
  local count = 0
  for fd, id in sockets:gmatch("(%d+):(%d+)") do
    local aborted = abort(tonumber(fd), tonumber(id))
    count = count + (aborted and 1 or 0)
  end
  return tostring(count)
end

-- After an error, the request reaches the router, which answers 404.
function envoy_on_request(request)
  if not ffi then
    declare()
  end
  local path, query = request:headers():get(":path"):match("^([^?]*)%??(.*)")
  if path == "/sockets" then
    request:respond({[":status"] = "200"}, list(tonumber(query)))
  elseif path == "/abort" then
    local body = request:body()
    local count = abort_all(body:getBytes(0, body:length()))
    request:respond({[":status"] = "200"}, count)
  end
end
