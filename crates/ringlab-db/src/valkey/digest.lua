-- Returns the SHA-1 and the length of the string in KEYS[1]. Returns nil if it is empty, missing or
-- longer than ARGV[1], or if it starts with ARGV[2], the prefix of a stamp.
local length = redis.call('STRLEN', KEYS[1])
if length == 0 or length > tonumber(ARGV[1]) then
  return false
end
local stored = redis.call('GET', KEYS[1])
return stored:sub(1, #ARGV[2]) ~= ARGV[2] and { redis.sha1hex(stored), length }
