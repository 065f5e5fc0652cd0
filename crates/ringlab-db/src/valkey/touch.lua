-- Gives the value in KEYS[1] a new lifetime. Any stamp changes too, so that a writer who has read the
-- old deadline cannot put that back.
--
-- report: 'PEXPIRETIME' or 'PTTL'
-- stamp:  the new stamp, if the value has one
--
-- Returns the deadline as `read_deadline` gives it.
local report, milliseconds, stamp = unpack(ARGV, 1, 3)

-- Fails if SETRANGE is forbidden or disabled. Writing no bytes changes nothing. Returns false if the
-- server is full, which it reports first.
local function check_setrange()
  local succeeded, problem = pcall(call, 'SETRANGE', 0, '')
  if not succeeded and not problem:find('^OOM ') then
    error(problem, 0)
  end
  return succeeded
end

return run(function()
  -- This fails if the key is not a string.
  local has_stamp = split(call('GETRANGE', 0, HEADER_BYTES - 1)) ~= nil
  if read_deadline(report) == MISSING then
    return MISSING
  end
  if has_stamp and not check_setrange() then
    -- A full server lets a script go on once that has tried to write, even with an invalid argument.
    redis.pcall('PEXPIRE', key, 'invalid')
    check_setrange()
  end
  call('PEXPIRE', milliseconds)
  if has_stamp then
    call('SETRANGE', HEADER_BYTES - #stamp, stamp)
  end
  return read_deadline(report)
end)
