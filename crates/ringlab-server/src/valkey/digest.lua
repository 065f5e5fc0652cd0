-- Returns the stamp or SHA-1, and the length of the string in KEYS[1], or nil if it is empty, missing or too large.
return run(function()
  local length = call('STRLEN')
  if length == 0 or length > VALUE_BYTES_MAX then
    return false
  end
  local stored = call('GET')
  local _, stamp = split(stored)
  return { stamp or redis.sha1hex(stored), length }
end)
