/**
 * Holds the Lua scripts that make a real Redis deterministic. A service's scripts, and all commands that depend on the
 * clock or the hash seed, run after a prelude that replaces `redis.call`, so both follow the same rules, even within
 * MULTI. A key that expires at virtual time T gets the real expiry T + FAR_MS, which is never reached. The harness
 * deletes the key at virtual time T.
 */

/** This is about 950 years. */
export const FAR_MS = 3e13
/** The number of databases for clients. One extra database stores the delivery times of pending stream entries. */
export const DATABASES = 16

/** The last argument of a script is `NOW DATABASE SEED`. Handlers get the command `a`, and its name in lower case. */
const BASE = `
local real, calls, soonest, H = redis, {}, 0, {}
local now, db, seed = string.match(table.remove(ARGV), '(%d+) (%d+) (%d+)')
now = tonumber(now)
math.randomseed(tonumber(seed))
local function raw(...) return real.pcall(...) end
local function pass(a) return real.pcall(unpack(a)) end
local function int(n) return string.format('%.0f', n) end
local function low(word) return string.lower(tostring(word)) end
local function failed(r) return type(r) == 'table' and r.err end
local function find(a, word, from) for i = from, #a do if low(a[i]) == word then return i end end end
function H.select(a) local r = pass(a) if not failed(r) then db = a[2] end return r end
function H.time() return {int(math.floor(now / 1000)), int(now % 1000 * 1000)} end`

const EXPIRY = `
local function at(value, unit, base, least)
  local n = string.match(type(value) == 'number' and string.format('%.17g', value) or tostring(value), '^-?%d+$')
  if not n or tonumber(n) < least then return nil end
  local time = math.min(tonumber(n) * unit + base, 4e15)
  if time <= now then return '1' end
  if soonest == 0 or time < soonest then soonest = time end
  return int(time + ${FAR_MS})
end
local function unitOf(name) return string.sub(name, 1, 1) == 'p' and 1 or 1000 end
local function baseOf(name) return string.sub(name, -2) == 'at' and 0 or now end
function H.expire(a, name)
  local time = at(a[3], unitOf(name), baseOf(name), -1e18)
  if time then a[1], a[3] = 'pexpireat', time end
  return pass(a)
end
function H.set(a, name)
  for i = name == 'set' and 4 or 3, #a - 1 do
    local word = low(a[i])
    if word == 'ex' or word == 'px' or word == 'exat' or word == 'pxat' then
      local time = at(a[i + 1], unitOf(word), baseOf(word), 1)
      if time then a[i], a[i + 1] = 'pxat', time end
      break
    end
  end
  return pass(a)
end
function H.setex(a, name)
  local time = #a == 4 and at(a[3], unitOf(name), now, 1)
  return time and raw('set', a[2], a[4], 'pxat', time) or pass(a)
end
function H.ttl(a, name)
  if #a ~= 2 then return pass(a) end
  local r = raw('pexpiretime', a[2])
  if failed(r) or r < 0 then return r end
  r = math.max(r - ${FAR_MS} - (string.sub(name, -3) == 'ttl' and now or 0), 0)
  return unitOf(name) == 1 and r or math.floor((r + 500) / 1000)
end`

/** Hashes and sorted sets stay listpacks, whose order repeats. Sets and the keyspace are hash tables. */
const ORDER = `
local function sorted(r) if not failed(r) and not r.set then table.sort(r) end return r end
function H.keys(a) return sorted(pass(a)) end
function H.scan(a, name)
  local cursor, seen, all = name == 'scan' and 2 or 3, {}, {}
  if #a < cursor then return pass(a) end
  a[cursor] = '0'
  repeat
    local r = pass(a)
    if failed(r) then return r end
    for _, one in ipairs(r[2]) do if not seen[one] then seen[one], all[#all + 1] = true, one end end
    a[cursor] = r[1]
  until r[1] == '0'
  return {'0', sorted(all)}
end
local function pick(all, count)
  local picked, size = {}, #all
  for i = 1, size == 0 and 0 or count < 0 and -count or math.min(count, size) do
    local j = math.random(count < 0 and 1 or i, size)
    picked[i] = all[j]
    if count > 0 then all[j] = all[i] end
  end
  return picked
end
function H.randomkey() return pick(sorted(raw('keys', '*')), 1)[1] or false end
function H.spop(a, name)
  local count, kind = tonumber(a[3] or 1), string.sub(name, 1, 1)
  if #a < 2 or #a > (kind == 's' and 3 or 4) or not count or (name == 'spop' and count < 0) then return pass(a) end
  local all = kind == 's' and raw('sort_ro', a[2], 'alpha') or kind == 'h' and raw('hkeys', a[2])
    or raw('zrange', a[2], 0, -1)
  if kind == 's' and failed(raw('scard', a[2])) then return pass(a) end
  if failed(all) then return all end
  local picked, result = pick(all, count), {}
  for _, one in ipairs(picked) do
    if name == 'spop' then raw('srem', a[2], one) end
    result[#result + 1] = one
    if a[4] then result[#result + 1] = raw(kind == 'h' and 'hget' or 'zscore', a[2], one) end
  end
  return a[3] and result or result[1] or false
end
H.sort = pass`

const STREAMS = `
function H.xadd(a)
  local i = 3
  while a[i] do
    local word = low(a[i])
    if word == 'maxlen' or word == 'minid' then i = i + ((a[i + 1] == '~' or a[i + 1] == '=') and 3 or 2)
    elseif word == 'limit' then i = i + 2
    elseif word == 'nomkstream' or word == 'keepref' or word == 'delref' or word == 'acked' then i = i + 1
    else break end
  end
  if a[i] ~= '*' then return pass(a) end
  a[i] = int(now) .. '-*'
  local r = pass(a)
  if not string.find(failed(r) or '', 'equal or smaller') then return r end
  local info = raw('xinfo', 'stream', a[2])
  a[i] = string.match(info[find(info, 'last-generated-id', 1) + 1], '%d+') .. '-*'
  return pass(a)
end
local function stamp(key, group, name, time)
  raw('select', ${DATABASES})
  local r = raw(time and 'hset' or 'hget', db .. ' ' .. key .. ' ' .. group, name, unpack({time and int(time)}))
  raw('select', db)
  return tonumber(r) or now
end
local function idleOf(key, group, name) return math.max(now - stamp(key, group, name), 0) end
local function delivered(key, group, consumer, entries, time)
  stamp(key, group, 'consumer ' .. consumer, now)
  for _, entry in ipairs(entries) do
    if entry then stamp(key, group, type(entry) == 'table' and entry[1] or entry, time or now) end
  end
end
function H.xreadgroup(a)
  local r, group = pass(a), find(a, 'group', 2)
  if failed(r) then return r end
  local streams = find(a, 'streams', group + 3)
  for i = 1, (#a - streams) / 2 do delivered(a[streams + i], a[group + 1], a[group + 2], {}) end
  for _, stream in ipairs(r or {}) do delivered(stream[1], a[group + 1], a[group + 2], stream[2]) end
  return r
end
function H.xpending(a)
  if #a < 6 then return pass(a) end
  local least = low(a[4]) == 'idle' and tonumber(a[5])
  if least then table.remove(a, 4) table.remove(a, 4) end
  local count, found = tonumber(a[6]), {}
  if least and count then a[6] = '1000000000' end
  local r = pass(a)
  if failed(r) then return r end
  for _, entry in ipairs(r) do
    entry[3] = idleOf(a[2], a[3], entry[1])
    if entry[3] >= (least or 0) and #found < count then found[#found + 1] = entry end
  end
  return found
end
function H.xclaim(a)
  local least, b, ids, i = tonumber(a[5]), {'xclaim', a[2], a[3], a[4], '0'}, 0, 6
  if #a < 6 or not least then return pass(a) end
  while a[i] and string.match(a[i], '^%d+-?%d*$') do
    local id = string.find(a[i], '-', 1, true) and a[i] or a[i] .. '-0'
    if idleOf(a[2], a[3], id) >= least then b[#b + 1] = id end
    i = i + 1
  end
  if #b == 5 then b[6] = '0-0' end
  for j = i, #a do b[#b + 1] = a[j] end
  local r, idle, time = pass(b), find(a, 'idle', i), find(a, 'time', i)
  if failed(r) then return r end
  delivered(a[2], a[3], a[4], r, idle and now - a[idle + 1] or time and math.min(tonumber(a[time + 1]), now))
  return r
end
function H.xautoclaim(a)
  local option = find(a, 'count', 7)
  local least, count = tonumber(a[5]), tonumber(option and a[option + 1] or 100)
  if #a < 6 or not least or not count or count < 1 then return pass(a) end
  local pending = raw('xpending', a[2], a[3], a[6], '+', int(10 * count + 1))
  if failed(pending) then return pending end
  local claimed, gone, mode = {}, {}, {find(a, 'justid', 7) and 'justid'}
  for i, entry in ipairs(pending) do
    local id = entry[1]
    if #claimed + #gone == count or i > 10 * count then return {id, claimed, gone} end
    if #raw('xrange', a[2], id, id) == 0 then
      gone[#gone + 1] = id
      raw('xack', a[2], a[3], id)
    else claimed[#claimed + 1] = H.xclaim({'xclaim', a[2], a[3], a[4], a[5], id, unpack(mode)})[1] end
  end
  return {'0-0', claimed, gone}
end
function H.xinfo(a)
  local r = pass(a)
  if failed(r) or low(a[2]) ~= 'consumers' then return r end
  for _, one in ipairs(r) do for i = 6, #one, 2 do one[i] = idleOf(a[3], a[4], 'consumer ' .. one[2]) end end
  return r
end`

/** Maps each handler to the other commands that it serves. */
const ALIASES = {
  expire: ['pexpire', 'expireat', 'pexpireat'],
  set: ['getex'],
  setex: ['psetex'],
  ttl: ['pttl', 'expiretime', 'pexpiretime'],
  keys: ['smembers', 'sinter', 'sunion', 'sdiff'],
  scan: ['sscan'],
  spop: ['srandmember', 'hrandfield', 'zrandmember'],
  sort: ['sort_ro'],
}

/** SORT has a handler that changes nothing, because Redis orders otherwise unordered results only within scripts. */
const HANDLERS = [EXPIRY, ORDER, STREAMS].join('\n')

/** The commands that have a handler. */
export const HANDLED: ReadonlySet<string> = new Set([
  'time',
  ...[...HANDLERS.matchAll(/^(?:function )?H\.(\w+)/gm)].map(([, name]) => name!),
  ...Object.values(ALIASES).flat(),
])

const DISPATCH = `
${Object.entries(ALIASES)
  .flatMap(([name, others]) => others.map(other => `H.${other} = H.${name}`))
  .join(' ')}
local redis = setmetatable({}, {__index = real})
local server = redis
function redis.pcall(...)
  local a = {...}
  local name = low(a[1])
  calls[#calls + 1] = {...}
  if H[name] then return H[name](a, name) end
  return real.pcall(...)
end
function redis.call(...)
  local r = redis.pcall(...)
  if failed(r) then error(r) end
  return r
end
function redis.setresp(version) calls[#calls + 1] = {'setresp', version} return real.setresp(version) end`

/** The prelude is a single line, so that line numbers in errors match the service's script. */
const PRELUDE = [BASE, HANDLERS, DISPATCH].join('').replace(/\s*\n\s*/g, ' ')

/**
 * Adds the prelude to a script, which then returns the earliest expiry that it set (or 0), its calls, and its result.
 */
export function wrapped(script: string, sha: string): string {
  const [shebang = ''] = /^#![^\n]*\n/.exec(script) ?? []
  return `${shebang}${PRELUDE} local function main(...) local real, calls, soonest, H, now, db, seed, ${LOCALS}; ${script.slice(shebang.length)}
end
local ok, result = pcall(main)
if not ok then
  local text = tostring(failed(result) or result)
  result = {err = (string.match(text, '^%u+ ') and '' or 'ERR ') .. text .. ' script: ${sha}'}
end
return {soonest, calls, result}`
}

/** The prelude's local functions, which are shadowed so that the service's script cannot see them. */
const LOCALS = [...PRELUDE.matchAll(/local function (\w+)/g)].map(([, name]) => name!).join(', ')

/** Runs the command in its arguments. */
export const ONE_COMMAND = 'return redis.pcall(unpack(ARGV))'

/** Runs the statements for each `key` of each `db`. */
const eachKey = (databases: number, pattern: string, statements: string): string => `
for db = 0, ${databases - 1} do
  redis.call('select', db)
  local keys = redis.call('keys', ${pattern})
  table.sort(keys)
  for _, key in ipairs(keys) do ${statements} end
end`

/** Deletes the keys that have expired before ARGV[1]. @returns the next expiry or 0, and database and key of each */
export const SWEEP = `local soonest, gone = 0, {}
${eachKey(
  DATABASES,
  "'*'",
  `local time = redis.call('pexpiretime', key) - ${FAR_MS}
  if time > 0 and time < tonumber(ARGV[1]) then
    redis.call('del', key)
    gone[#gone + 1] = {db, key}
  elseif time > 0 and (soonest == 0 or time < soonest) then soonest = time end`,
)}
return {soonest, gone}`

/** Database, key, expiry and value of each key. */
export const DUMP = `local all = {}
${eachKey(DATABASES + 1, "'*'", "all[#all + 1] = {db, key, redis.call('pexpiretime', key), redis.call('dump', key)}")}
return all`

/** Returns database, key, type and content of the keys that match ARGV[1] and expire before the optional ARGV[2]. */
export const CONTENTS = `local all = {}
local reads = {string = {'get'}, hash = {'hgetall'}, list = {'lrange', 0, -1}, set = {'sort', 'alpha'},
  zset = {'zrange', 0, -1, 'withscores'}, stream = {'xrange', '-', '+'}}
${eachKey(
  DATABASES,
  'ARGV[1]',
  `local kind, time = redis.call('type', key).ok, redis.call('pexpiretime', key) - ${FAR_MS}
  if reads[kind] and (not ARGV[2] or (time > 0 and time < tonumber(ARGV[2]))) then
    all[#all + 1] = {db, key, kind, redis.call(reads[kind][1], key, unpack(reads[kind], 2))}
  end`,
)}
return all`

/**
 * The data of the jobs of Bull and BullMQ that a worker has taken, that wait for another attempt, or that are delayed
 * by no more than ARGV[1].
 */
export const UNFINISHED_JOBS = `local all = {}
${eachKey(
  DATABASES,
  "'*:[ad][ce][tl][ia][vy]e*'",
  `local queue, state = string.match(key, '^(.*:)(%a+)$')
  local ids = state == 'active' and redis.pcall('lrange', key, 0, -1)
    or state == 'delayed' and redis.pcall('zrange', key, 0, -1) or {}
  for _, id in ipairs(ids) do
    local job = redis.pcall('hmget', queue .. id, 'data', 'delay', 'failedReason')
    if job[1] and (state == 'active' or job[3] or (tonumber(job[2]) or 0) <= tonumber(ARGV[1])) then
      all[#all + 1] = job[1]
    end
  end`,
)}
return all`
