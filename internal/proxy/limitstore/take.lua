-- Takes a token from one bucket of each limit in KEYS, or from none if one of them is empty.
--
-- A limit is a sorted set. Its members are the buckets, scored by the time at which they are full again. All times
-- are microseconds of the server's clock.
--
-- ARGV has three values for each limit: the bucket, the time to gain a token, and the burst.
-- The result is {0, 0}, or the zero-based index of the limit with an empty bucket and the time until it has a token.

local max_buckets = 65536
local max_idle = 30 * 86400e6

local time = redis.call('TIME')
local now = time[1] * 1e6 + time[2]

local full_at = {}
for i, limit in ipairs(KEYS) do
  local bucket, interval, burst = ARGV[3 * i - 2], tonumber(ARGV[3 * i - 1]), tonumber(ARGV[3 * i])
  local refill = math.max(tonumber(redis.call('ZSCORE', limit, bucket) or 0) - now, 0)
  if refill > burst * interval + 1e6 then -- The clock was set back, which must not lock clients out.
    refill = 0
  end
  local wait = refill - (burst - 1) * interval
  if wait >= 1 then
    return {i - 1, wait}
  end
  full_at[i] = now + refill + interval
end

for i, limit in ipairs(KEYS) do
  local bucket = ARGV[3 * i - 2]
  -- ZADD comes first, because the server checks its memory limit only at the first write of a script.
  if redis.call('ZADD', limit, full_at[i], bucket) == 1 then
    redis.call('ZREMRANGEBYSCORE', limit, '-inf', now - 1)
    if redis.call('ZCARD', limit) > max_buckets then
      local fullest = redis.call('ZRANGE', limit, 0, 1)
      redis.call('ZREM', limit, fullest[1] == bucket and fullest[2] or fullest[1])
    end
  end
  local ttl = math.ceil(math.min(full_at[i] - now, max_idle) / 1e3) + 1
  if redis.call('PTTL', limit) < ttl then
    redis.call('PEXPIRE', limit, string.format('%d', ttl))
  end
end
return {0, 0}
