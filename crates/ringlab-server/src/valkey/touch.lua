-- Gives the value in KEYS[1] a new lifetime, and a new stamp if it needs one.
--
-- report: 'PEXPIRETIME' or 'PTTL'
--
-- Returns the reply to `report`, or nil if the value is too large.
local stamp, report, milliseconds = unpack(ARGV, 1, 3)

return run(function()
  -- This fails if the key is not a string.
  if call('STRLEN') > HEADER_BYTES + VALUE_BYTES_MAX then
    return false
  end
  if call(report) ~= MISSING then
    local pin, _, value = split(call('GET'))
    call('SET', (join(pin == '\1', stamp, value)), 'PX', milliseconds)
  end
  return call(report)
end)
