-- Checks a condition on KEYS[1], and then sets or deletes the key. stamp.rs describes the header.
--
-- condition: 'none', 'exists', 'absent', or one that has ETags in ARGV[6] onwards: 'matches',
--            'none-match' or 'exists-except'
-- stamp:     the new stamp, or empty to delete the key
-- expiry:    'PX' or 'PXAT' with its milliseconds, 'KEEPTTL', or empty
--
-- An error reply ends with the command that drew it, as in ' [SET]', and means that nothing changed.
local key = KEYS[1]
local condition, stamp, value, expiry, milliseconds = unpack(ARGV, 1, 5)

local CONDITION_FAILED, WRITTEN, WRITTEN_WITH_STAMP = 0, 1, 2
local MAGIC = '\245RL'
local HEADER_BYTES = 21
local VALUE_BYTES_MAX = 1048576

-- Returns an error as it would read outside a script, starting with its code.
local function normalize(message)
  -- Redis 6.2 puts the script's position first, and has no code for some errors.
  message = message:match('^@user_script: %d+: %-?(.-)%s*$') or message
  if message:find('ACL failure') or message:find('user executing the script') then
    return 'NOPERM ' .. message:gsub('^ERR ', '')
  end
  return message:find('^%u%u+ ') and message or 'ERR ' .. message
end

-- Runs a command on the key, and ends the script if it fails.
local function call(command, ...)
  local reply = redis.pcall(command, key, ...)
  if type(reply) == 'table' and reply.err then
    error(normalize(reply.err) .. ' [' .. command .. ']', 0)
  end
  return reply
end

local function holds(header, etag)
  local exists = header ~= '' or call('EXISTS') == 1
  if condition == 'exists' or condition == 'absent' then
    return exists == (condition == 'exists')
  end
  if not etag and exists and call('STRLEN') <= VALUE_BYTES_MAX then
    etag = redis.sha1hex(call('GET'))
  end
  for index = 6, #ARGV do
    if ARGV[index] == etag then
      return condition == 'matches'
    end
  end
  return condition == 'none-match' or (condition == 'exists-except' and exists)
end

local function delete()
  if call('UNLINK') == 0 then
    -- WAIT needs a write that replicates. After UNLINK, even a full server lets the script go on.
    call('SET', '')
    call('UNLINK')
  end
  return WRITTEN
end

local function put(pin)
  local outcome = WRITTEN
  if pin or value:sub(1, #MAGIC) == MAGIC then
    value = MAGIC .. '\2' .. (pin and '\1' or '\0') .. stamp .. value
    outcome = WRITTEN_WITH_STAMP
  end
  if expiry == '' then
    call('SET', value)
  elseif expiry == 'KEEPTTL' then
    call('SET', value, expiry)
  else
    call('SET', value, expiry, milliseconds)
  end
  return outcome
end

local succeeded, result = pcall(function()
  -- This fails if the key is not a string.
  local header = call('GETRANGE', 0, HEADER_BYTES - 1)
  local pinned, old_stamp = header:match('^' .. MAGIC .. '\2(.)(%x+)$')
  if condition ~= 'none' and not holds(header, old_stamp) then
    return CONDITION_FAILED
  end
  return stamp == '' and delete() or put(condition ~= 'none' or pinned == '\1')
end)
return succeeded and result or redis.error_reply(result)
