-- Checks a condition on KEYS[1], and then sets or deletes the key. stamp.rs describes the header.
--
-- condition: 'none', 'exists', 'absent', or 'matches' with the ETags in ARGV[6] onwards
-- stamp:     the new stamp, or empty to delete the key
-- expiry:    'PX' or 'PXAT' with its milliseconds, or empty
--
-- The write is the last command, so an error reply means that nothing changed.
local key = KEYS[1]
local condition, stamp, value, expiry, milliseconds = unpack(ARGV, 1, 5)

local CONDITION_FAILED, WRITTEN, WRITTEN_WITH_STAMP = 0, 1, 2
local MAGIC = '\245RL'
local HEADER_BYTES = 21
local VALUE_BYTES_MAX = 1048576

-- Redis 6.2 puts the script's position before codes such as OOM and READONLY.
local function failure(reply)
  return redis.error_reply(reply.err:match('^@user_script: %d+: %-(.-)%s*$') or reply.err)
end

-- This fails if the key is not a string.
local header = redis.pcall('GETRANGE', key, 0, HEADER_BYTES - 1)
if type(header) == 'table' then
  return failure(header)
end
local pinned, old_stamp = header:match('^' .. MAGIC .. '\2(.)(%x+)$')

local function exists()
  return header ~= '' or redis.call('EXISTS', key) == 1
end

local function matches()
  local etag = old_stamp
  if not etag and exists() and redis.call('STRLEN', key) <= VALUE_BYTES_MAX then
    etag = redis.sha1hex(redis.call('GET', key))
  end
  for index = 6, #ARGV do
    if ARGV[index] == etag then
      return true
    end
  end
  return false
end

if (condition == 'exists' and not exists())
  or (condition == 'absent' and exists())
  or (condition == 'matches' and not matches()) then
  return CONDITION_FAILED
end

local command, outcome = { 'UNLINK', key }, WRITTEN
if stamp ~= '' then
  local pin = condition ~= 'none' or pinned == '\1'
  if pin or value:sub(1, #MAGIC) == MAGIC then
    value = MAGIC .. '\2' .. (pin and '\1' or '\0') .. stamp .. value
    outcome = WRITTEN_WITH_STAMP
  end
  command = expiry == '' and { 'SET', key, value } or { 'SET', key, value, expiry, milliseconds }
end
local reply = redis.pcall(unpack(command))
if type(reply) == 'table' and reply.err then
  return failure(reply)
end
return outcome
