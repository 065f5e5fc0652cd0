-- Gives the value in KEYS[1] a new lifetime. Its bytes, and so its ETag, stay as they are.
--
-- report: 'PEXPIRETIME' or 'PTTL'
--
-- Returns the reply to `report`.
local report, milliseconds = unpack(ARGV, 1, 2)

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
  call('STRLEN')
  if call(report) == MISSING then
    return MISSING
  end
  -- The users of earlier releases were not granted PEXPIRE, and some not GETEX.
  if not try('PEXPIRE', milliseconds) and not try('GETEX', 'PX', milliseconds) then
    call('SET', call('GET'), 'PX', milliseconds)
  end
  return call(report)
end)
