-- Checks a condition on KEYS[1], and then sets or deletes the key.
--
-- condition: 'none', 'exists', 'absent', or one that has ETags in ARGV[6] onwards: 'matches',
--            'none-match' or 'exists-except'
-- stamp:     the new stamp, or empty to delete the key
-- expiry:    'PX' or 'PXAT' with its milliseconds, 'KEEPTTL', or empty
local condition, stamp, value, expiry, milliseconds = unpack(ARGV, 1, 5)

local CONDITION_FAILED, WRITTEN, WRITTEN_WITH_STAMP = 0, 1, 2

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

local function put(is_pinned)
  local stored, has_stamp = join(is_pinned, stamp, value)
  if expiry == '' then
    call('SET', stored)
  elseif expiry == 'KEEPTTL' then
    call('SET', stored, expiry)
  else
    call('SET', stored, expiry, milliseconds)
  end
  return has_stamp and WRITTEN_WITH_STAMP or WRITTEN
end

return run(function()
  -- This fails if the key is not a string.
  local header = call('GETRANGE', 0, HEADER_BYTES - 1)
  local pin, old_stamp = split(header)
  if condition ~= 'none' and not holds(header, old_stamp) then
    return CONDITION_FAILED
  end
  return stamp == '' and delete() or put(condition ~= 'none' or pin == '\1')
end)
