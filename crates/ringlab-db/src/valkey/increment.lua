-- Adds to the counter in KEYS[1], by the rules of the core's `Increment::apply_all`.
--
-- stamp:  the new stamp, if the value needs one
-- report: 'PEXPIRETIME' or 'PTTL'
-- Each increment follows as two arguments: its amount, and a new counter's milliseconds or 0.
--
-- Returns whether it wrote, the start of the old string or nil, and the result of `read_deadline`.
local stamp, report = unpack(ARGV, 1, 2)

local INTEGER_MAX = 2 ^ 53 - 1
-- More than both headers and the longest integer take.
local COUNTER_BYTES_MAX = 320

-- Returns the content type's header, which may be empty, and the count. That is nil if it is invalid.
local function parse(value)
  local length = value:match('^' .. MAGIC .. '\1(.)')
  local header = length and value:sub(1, #MAGIC + 2 + length:byte()) or ''
  local digits = value:sub(#header + 1)
  local count = (digits == '0' or digits:find('^%-?[1-9]%d*$')) and tonumber(digits)
  return header, count and math.abs(count) <= INTEGER_MAX and count or nil
end

-- Returns the sum, and the lifetime of the first increment that did not overflow, if any.
local function add(count)
  local lifetime
  for index = 3, #ARGV, 2 do
    local sum = count + tonumber(ARGV[index])
    if math.abs(sum) <= INTEGER_MAX then
      count, lifetime = sum, lifetime or ARGV[index + 1]
    end
  end
  return count, lifetime
end

return run(function()
  local old = call('GETRANGE', 0, COUNTER_BYTES_MAX)
  local exists = read_deadline(report) ~= MISSING
  local pin, _, value = split(old)
  local header, count = parse(exists and value or '0')
  local lifetime
  if count then
    count, lifetime = add(count)
  end
  if lifetime then
    local stored = join(pin == '\1', stamp, header .. string.format('%.0f', count))
    if exists or lifetime == '0' then
      call('SET', stored, 'KEEPTTL')
    else
      call('SET', stored, 'PX', lifetime)
    end
  end
  return { lifetime and 1 or 0, exists and old, read_deadline(report) }
end)
