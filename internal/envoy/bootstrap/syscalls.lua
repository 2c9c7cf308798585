-- System calls on Envoy's own TCP sockets, for sockets.lua.
--
-- The constants and layouts are those of Linux on amd64 and arm64.
local SOL_SOCKET, SO_RCVBUF, SO_KEEPALIVE, SO_MEMINFO, SO_COOKIE, SCM_RIGHTS = 1, 8, 9, 55, 57, 1
local IPPROTO_TCP, TCP_KEEPIDLE, TCP_KEEPINTVL, TCP_KEEPCNT, TCP_INFO = 6, 4, 5, 6, 11
local TCP_SYN_SENT, TCP_CLOSE, TCP_LISTEN = 2, 7, 10
local AF_UNIX, AF_INET, AF_INET6, SOCK_DGRAM, MSG_DONTWAIT = 1, 2, 10, 2, 64
local SCM_MAX_FD = 253

local ffi, size, number, info, memory, cookie, address, text

-- Runs with the first request, so that an Envoy without the FFI still starts.
local function declare()
  ffi = require("ffi")
  ffi.cdef([[
    int getsockopt(int fd, int level, int name, void *value, uint32_t *size);
    int setsockopt(int fd, int level, int name, const void *value, uint32_t size);
    int getsockname(int fd, void *address, uint32_t *size);
    int getpeername(int fd, void *address, uint32_t *size);
    const char *inet_ntop(int family, const void *address, char *text, uint32_t size);
    int socket(int family, int type, int protocol);
    int connect(int fd, const void *address, uint32_t size);
    long sendmsg(int fd, const void *message, int flags);
    int dup(int fd);
    int close(int fd);

    struct rights {
      struct { void *name; uint32_t name_size; void *data; size_t data_count; void *control; size_t control_size; int flags; } message;
      struct { uint16_t family; char path[108]; } receiver;
      struct { size_t size; int level, type, fds[$]; } control;
    };
  ]], SCM_MAX_FD)
  size = ffi.new("uint32_t[1]")
  number = ffi.new("int32_t[1]")
  cookie = ffi.new("uint64_t[1]")
  address = ffi.new("struct { uint16_t family; uint8_t port[2], ipv4[4], ipv6[16]; }")
  text = ffi.new("char[46]")
  memory = ffi.new("struct { int32_t rmem_alloc, rcvbuf, wmem_alloc, sndbuf, fwd_alloc, wmem_queued; }")
  info = ffi.new([[struct {
    uint8_t state, ca_state, retransmits, probes, unused1[40];
    uint32_t last_data_sent, last_ack_sent, last_data_recv, last_ack_recv, unused2[15];
    uint64_t bytes_acked, bytes_received;
    uint32_t segs_out, segs_in, notsent_bytes;
  }]])
end

local function descriptors()
  local status = assert(io.open("/proc/self/status"))
  local content = status:read("*a")
  status:close()
  return tonumber(content:match("FDSize:%s*(%d+)"))
end

local function read(fd, level, name, value)
  size[0] = ffi.sizeof(value)
  return ffi.C.getsockopt(fd, level, name, value, size) == 0
end

local function cookie_of(fd)
  return read(fd, SOL_SOCKET, SO_COOKIE, cookie) and tonumber(cookie[0]) or 0
end

local function option(fd, level, name)
  return read(fd, level, name, number) and number[0] or 0
end

-- Returns the milliseconds after which keepalive probes give up on a silent peer, or nil if they are disabled.
local function keepalive_time(fd)
  if option(fd, SOL_SOCKET, SO_KEEPALIVE) == 0 then
    return nil
  end
  return 1000 * (option(fd, IPPROTO_TCP, TCP_KEEPIDLE) + option(fd, IPPROTO_TCP, TCP_KEEPINTVL) * option(fd, IPPROTO_TCP, TCP_KEEPCNT))
end

-- Fills address by getsockname or getpeername, and returns its port. That is 0 if the socket has none.
local function port_of(fd, get_name)
  size[0] = ffi.sizeof(address)
  local result = get_name(fd, address, size)
  if result ~= 0 or address.family ~= AF_INET and address.family ~= AF_INET6 then
    return 0
  end
  return address.port[0] * 256 + address.port[1]
end

-- Returns the peer's address and port, or nil.
local function peer_of(fd)
  local port = port_of(fd, ffi.C.getpeername)
  if port == 0 then
    return nil
  end
  local is_ipv4 = address.family == AF_INET
  ffi.C.inet_ntop(address.family, is_ipv4 and address.ipv4 or address.ipv6, text, ffi.sizeof(text))
  return string.format(is_ipv4 and "%s:%d" or "[%s]:%d", ffi.string(text), port)
end

-- Another worker can reuse a descriptor at any time, but not its duplicate. Returns nil if the socket is gone.
local function duplicate(fd, id)
  local copy = ffi.C.dup(fd)
  if copy < 0 then
    return nil
  end
  if cookie_of(copy) ~= id then
    ffi.C.close(copy)
    return nil
  end
  return copy
end

-- Connecting to AF_UNSPEC resets a connection and frees its buffers. The descriptor stays open until Envoy
-- handles the reset.
local function abort(fd)
  ffi.fill(address, ffi.sizeof(address))
  return ffi.C.connect(fd, address, ffi.sizeof(address)) == 0
end

-- The kernel keeps the data that it already has, and doubles the value.
local function fix_receive_buffer(fd, bytes)
  size[0] = bytes / 2
  return ffi.C.setsockopt(fd, SOL_SOCKET, SO_RCVBUF, size, ffi.sizeof(size)) == 0
end

-- Sends descriptors to a Unix socket in one empty datagram. One object holds all that the message points to, so
-- that the garbage collector frees no part of it.
local function send_descriptors(path, fds)
  local r = ffi.new("struct rights")
  if #fds > SCM_MAX_FD or #path >= ffi.sizeof(r.receiver.path) then
    return false
  end
  r.receiver.family, r.receiver.path = AF_UNIX, path
  r.control.size, r.control.level, r.control.type = 16 + 4 * #fds, SOL_SOCKET, SCM_RIGHTS
  for i, fd in ipairs(fds) do
    r.control.fds[i - 1] = fd
  end
  r.message.name, r.message.name_size = r.receiver, ffi.sizeof(r.receiver)
  r.message.control, r.message.control_size = r.control, r.control.size
  local sender = ffi.C.socket(AF_UNIX, SOCK_DGRAM, 0)
  local result = ffi.C.sendmsg(sender, r, MSG_DONTWAIT)
  ffi.C.close(sender)
  return result == 0
end

