-- Reads KEYS[1], and writes the same state again, so that a WAIT covers it.
--
-- report: 'PEXPIRETIME' or 'PTTL'
--
-- Returns the start of the stored string, and the result of `read_deadline`.
local report = ARGV[1]

local STORED_BYTES_MAX = HEADER_BYTES + VALUE_BYTES_MAX

return run(function()
  local stored, deadline = call('GETRANGE', 0, STORED_BYTES_MAX), read_deadline(report)
  -- A full server lets a script go on once that has tried to write, even with an invalid argument.
  redis.pcall('PEXPIRE', key, 'invalid')
  if deadline == MISSING then
    call('SET', '')
    call('UNLINK')
  elseif #stored <= STORED_BYTES_MAX then
    call('SET', stored, 'KEEPTTL')
  end
  return { stored, deadline }
end)
