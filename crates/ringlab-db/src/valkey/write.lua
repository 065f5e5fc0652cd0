-- Checks a condition on KEYS[1], and then sets or deletes the key.
--
-- condition: 'none', 'exists', 'absent', or one that has ETags in ARGV[7] onwards: 'matches',
--            'none-match' or 'exists-except'
-- stamp:     the new stamp, or empty to delete the key
-- expiry:    'PX' or 'PXAT' with its milliseconds, 'KEEPTTL', or empty
-- report:    'PEXPIRETIME' or 'PTTL'
--
-- Returns one of the codes below, and the deadline that is part of the new ETag or a negative number.
local condition, stamp, value, expiry, milliseconds, report = unpack(ARGV, 1, 6)

local CONDITION_FAILED, WRITTEN, WRITTEN_WITH_STAMP = 0, 1, 2
-- Moving a key to another node shifts its deadline slightly, which need not fail a condition.
local DRIFT_MILLIS_MAX = 1000

-- Returns whether `given` is an ETag of the plain value with this SHA-1 and deadline.
local function matches_plain(given, digest, deadline)
  if deadline < 0 then
    return given == digest
  end
  local seen = tonumber(given:match('^' .. digest .. '%-(%d+)$') or '')
  if expiry == 'PXAT' then
    -- The shift may be a touch, which a put that repeats the deadline of its read would undo.
    return seen == deadline
  end
  return seen ~= nil and math.abs(seen - deadline) < DRIFT_MILLIS_MAX
end

local function holds(header, etag)
  local exists = header ~= '' or call('EXISTS') == 1
  if condition == 'exists' or condition == 'absent' then
    return exists == (condition == 'exists')
  end
  local digest, deadline
  if not etag and exists and call('STRLEN') <= VALUE_BYTES_MAX then
    digest, deadline = redis.sha1hex(call('GET')), read_deadline(report)
  end
  for index = 7, #ARGV do
    if ARGV[index] == etag or (digest and matches_plain(ARGV[index], digest, deadline)) then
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
  return { WRITTEN, -1 }
end

local function put(is_pinned)
  local stored, has_stamp = join(is_pinned, stamp, value)
  local has_deadline_in_etag = not has_stamp and expiry ~= ''
  if has_deadline_in_etag then
    read_deadline(report)
  end
  if expiry == '' then
    call('SET', stored)
  elseif expiry == 'KEEPTTL' then
    call('SET', stored, expiry)
  else
    call('SET', stored, expiry, milliseconds)
  end
  return { has_stamp and WRITTEN_WITH_STAMP or WRITTEN, has_deadline_in_etag and read_deadline(report) or -1 }
end

return run(function()
  -- This fails if the key is not a string.
  local header = call('GETRANGE', 0, HEADER_BYTES - 1)
  local pin, old_stamp = split(header)
  if condition ~= 'none' and not holds(header, old_stamp) then
    return { CONDITION_FAILED, -1 }
  end
  return stamp == '' and delete() or put(condition ~= 'none' or pin == '\1')
end)
