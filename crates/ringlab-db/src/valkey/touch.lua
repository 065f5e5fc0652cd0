-- Gives the value in KEYS[1] a new lifetime. Any stamp changes too, so that a writer who has read the
-- old deadline cannot put that back.
--
-- report: 'PEXPIRETIME' or 'PTTL'
-- stamp:  the new stamp, if the value has one
--
-- Returns the reply to `report`.
local report, milliseconds, stamp = unpack(ARGV, 1, 3)

-- Runs a command like `call`. Returns false if it is forbidden or disabled.
local function try(...)
  local succeeded, problem = pcall(call, ...)
  if not succeeded and not (problem:find('^NOPERM ') or problem:find('^ERR ')) then
    error(problem, 0)
  end
  return succeeded
end

return run(function()
  -- This fails if the key is not a string.
  local pin = split(call('GETRANGE', 0, HEADER_BYTES - 1))
  if call(report) == MISSING then
    return MISSING
  end
  -- The users of earlier releases were not granted PEXPIRE, and some not GETEX.
  if not try('PEXPIRE', milliseconds) and not try('GETEX', 'PX', milliseconds) then
    call('SET', call('GET'), 'PX', milliseconds)
  end
  -- They also lack SETRANGE. After the write above, even a full server lets the script go on.
  if pin and not try('SETRANGE', HEADER_BYTES - #stamp, stamp) then
    local header = MAGIC .. '\2' .. pin .. stamp
    try('SET', header .. call('GETRANGE', HEADER_BYTES, -1), 'KEEPTTL')
  end
  return call(report)
end)
