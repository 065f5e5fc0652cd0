-- Precedes each script that writes. stamp.rs describes the header.
--
-- An error reply ends with the command that drew it, as in ' [SET]', and means that nothing changed.
-- failure.rs lists the commands that it accepts there.
local key = KEYS[1]

local MAGIC = '\245RL'
local HEADER_BYTES = 21
local VALUE_BYTES_MAX = 1048576
-- What PEXPIRETIME and PTTL answer for a missing key.
local MISSING = -2

-- Returns an error as it would read outside a script, starting with its code.
local function normalize(message)
  -- Redis 6.2 puts the script's position first, and has no code for some errors.
  message = message:match('^@user_script: %d+: %-?(.-)%s*$') or message
  if message:find('ACL failure') or message:find('user executing the script') then
    return 'NOPERM ' .. message:gsub('^ERR ', '')
  end
  return message:find('^%u%u+ ') and message or 'ERR ' .. message
end

-- Runs a command, and ends the script if it fails.
local function invoke(command, ...)
  local reply = redis.pcall(command, ...)
  if type(reply) == 'table' and reply.err then
    error(normalize(reply.err) .. ' [' .. command .. ']', 0)
  end
  return reply
end

-- Runs a command on the key.
local function call(command, ...)
  return invoke(command, key, ...)
end

local function unix_millis()
  local time = invoke('TIME')
  return time[1] * 1000 + math.floor(time[2] / 1000)
end

-- Returns what PEXPIRETIME would, using the command `report`, as expiry.rs does. A script that needs
-- this after a write also calls it before, so that a missing permission changes nothing.
local function read_deadline(report)
  if report == 'PEXPIRETIME' then
    return call(report)
  end
  while true do
    local now, remaining = unix_millis(), call(report)
    if remaining < 0 then
      return remaining
    elseif unix_millis() == now then
      return now + remaining
    end
  end
end

-- Splits a stored string into its pin byte, its stamp and the rest. The first two may be nil.
local function split(stored)
  local pin, stamp = stored:match('^' .. MAGIC .. '\2([%z\1])(' .. ('%x'):rep(16) .. ')')
  return pin, stamp, pin and stored:sub(HEADER_BYTES + 1) or stored
end

-- Returns the string to store, and whether it has a stamp. A plain value has none, unless it is pinned.
local function join(is_pinned, stamp, value)
  if is_pinned or value:sub(1, #MAGIC) == MAGIC then
    return MAGIC .. '\2' .. (is_pinned and '\1' or '\0') .. stamp .. value, true
  end
  return value, false
end

local function run(body)
  local succeeded, result = pcall(body)
  if not succeeded then
    return redis.error_reply(result)
  end
  return result
end

