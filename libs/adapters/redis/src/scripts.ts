/**
 * Appends entries and enforces the limits in one atomic step, so that any number of managers can write. The README
 * describes the keys. They all have the hash tag of KEYS[1], which is their prefix.
 *
 * ARGV: the time, the age limit, and the size limits of events, audit records and logs. Then, for each stream: its
 * pool, its name, its task as JSON or nothing, the number of entries, and the ID, time and data of each.
 * Returns 1 if a pool is still too large.
 */
export const APPEND = `
local prefix, now, ageMax = KEYS[1], tonumber(ARGV[1]), tonumber(ARGV[2])
local sizeMax = { events = tonumber(ARGV[3]), audit = tonumber(ARGV[4]), logs = tonumber(ARGV[5]) }
local sizes, tasks, index = prefix .. 'sizes', prefix .. 'tasks', prefix .. 'task-index'
-- Redis's own memory for an entry, and for a stream with its index entries.
local ENTRY_BYTES, TASK_BYTES = 32, 5120
-- Streams that are this close in age are trimmed in runs, instead of one entry from each in turn.
local RUN_MS, RUN_LENGTH = 10000, 32

local function sizeOf(field) return tonumber(redis.call('HGET', sizes, field) or 0) end

-- Series come last: they get the room that the other pools leave, up to as much as events.
local pools = { 'events', 'audit', 'logs', 'series' }
local function excessOf(pool)
  local room = sizeMax[pool]
  if not room then
    room = 0
    for other, limit in pairs(sizeMax) do room = room + math.max(0, limit - sizeOf('pool:' .. other)) end
    room = math.min(room, sizeMax.events)
  end
  return sizeOf('pool:' .. pool) - room
end

local function grow(pool, name, bytes)
  if bytes == 0 then return end
  redis.call('HINCRBY', sizes, name, bytes)
  redis.call('HINCRBY', sizes, 'pool:' .. pool, bytes)
end

local function indexEntries(json)
  local task = cjson.decode(json)
  local id = task.taskId
  return 'task ' .. id, 'service ' .. task.serviceId .. ' ' .. id, 'name ' .. task.serviceName:lower() .. ' ' .. id
end

local function forget(pool, name)
  redis.call('DEL', prefix .. name)
  grow(pool, name, -sizeOf(name))
  redis.call('HDEL', sizes, name)
  redis.call('ZREM', prefix .. 'oldest:' .. pool, name)
  local json = redis.call('HGET', tasks, name)
  if not json then return end
  redis.call('ZREM', index, indexEntries(json))
  redis.call('HDEL', tasks, name)
end

-- Takes a bounded number of steps, because Redis serves nobody else meanwhile.
local function trim(pool, steps)
  local oldest = prefix .. 'oldest:' .. pool
  for _ = 1, steps do
    local heads = redis.call('ZRANGE', oldest, 0, 1, 'WITHSCORES')
    local name, excess = heads[1], excessOf(pool)
    if not name or (excess <= 0 and tonumber(heads[2]) >= now - ageMax) then return end
    local runEnd = heads[4] and tonumber(heads[4]) + RUN_MS or math.huge
    local entries = redis.call('XRANGE', prefix .. name, '-', '+', 'COUNT', RUN_LENGTH + 1)
    local count, freed = 0, 0
    while count < math.min(#entries, RUN_LENGTH) do
      local fields = entries[count + 1][2]
      local at = tonumber(fields[2])
      if at >= now - ageMax and (freed >= excess or at > runEnd) then break end
      count, freed = count + 1, freed + #fields[4] + ENTRY_BYTES
    end
    local head = entries[count + 1]
    if head then
      redis.call('XTRIM', prefix .. name, 'MINID', head[1])
      redis.call('ZADD', oldest, head[2][2], name)
      grow(pool, name, -freed)
    else
      forget(pool, name)
    end
  end
end

local function isAfter(id, other)
  local major, minor = id:match('(%d+)-(%d+)')
  local otherMajor, otherMinor = other:match('(%d+)-(%d+)')
  if major ~= otherMajor then return tonumber(major) > tonumber(otherMajor) end
  return tonumber(minor) > tonumber(otherMinor)
end

local function append(pool, name, json, first, last)
  local key, bytes = prefix .. name, 0
  local newest = redis.call('XREVRANGE', key, '+', '-', 'COUNT', 1)[1]
  if not newest then
    -- The stream may have expired, and left its size behind.
    forget(pool, name)
    redis.call('ZADD', prefix .. 'oldest:' .. pool, ARGV[first + 1], name)
    if json ~= '' then
      redis.call('HSET', tasks, name, json)
      for _, entry in ipairs({ indexEntries(json) }) do redis.call('ZADD', index, 0, entry) end
      bytes = TASK_BYTES
    end
  end
  local newestId = newest and newest[1] or '0-0'
  for i = first, last, 3 do
    if isAfter(ARGV[i], newestId) then
      newestId = redis.call('XADD', key, ARGV[i], 'at', ARGV[i + 1], 'data', ARGV[i + 2])
      bytes = bytes + #ARGV[i + 2] + ENTRY_BYTES
    end
  end
  grow(pool, name, bytes)
  redis.call('PEXPIRE', key, ARGV[2])
end

-- Before any write, so that a Redis that is out of memory refuses the whole script, unless trimming has made room.
for _, pool in ipairs(pools) do trim(pool, 16) end
redis.call('HSETNX', sizes, 'pool:logs', 0)

local i = 6
while i <= #ARGV do
  local last = i + 3 + 3 * tonumber(ARGV[i + 3])
  append(ARGV[i], ARGV[i + 1], ARGV[i + 2], i + 4, last)
  i = last + 1
end

local isOver = 0
for _, pool in ipairs(pools) do
  trim(pool, 256)
  redis.call('PEXPIRE', prefix .. 'oldest:' .. pool, ARGV[2])
  if excessOf(pool) > 0 and redis.call('EXISTS', prefix .. 'oldest:' .. pool) == 1 then
    isOver = 1
  end
end
for _, key in ipairs({ sizes, tasks, index }) do redis.call('PEXPIRE', key, ARGV[2]) end
return isOver
`;

/**
 * Reads a range of the stream KEYS[1], up to a number of entries or of bytes. XRANGE limits only the entries.
 *
 * ARGV: XRANGE or XREVRANGE, its two bounds, and the two limits.
 */
export const READ = `
local from, found, bytes = ARGV[2], {}, 0
while #found < tonumber(ARGV[4]) and bytes < tonumber(ARGV[5]) do
  local entry = redis.call(ARGV[1], KEYS[1], from, ARGV[3], 'COUNT', 1)[1]
  if not entry then break end
  found[#found + 1] = entry
  from, bytes = '(' .. entry[1], bytes + #(entry[2][4] or '')
end
return found
`;

/** Fails unless the server is a writable primary of version 6.2 or later, which has MINID. Leaves nothing behind. */
export const CHECK = `
redis.call('XADD', KEYS[1], 'MINID', '0', '*', 'at', '0')
redis.call('XRANGE', KEYS[1], '-', '+')
redis.call('DEL', KEYS[1])
`;
