-- Puts of objects: `wrk -s wrk_load.lua URL -- KEYS VALUE_BYTES AUTHORIZATION`.
local variants = 32
local puts = {}

function init(args)
  local keys, size, auth = tonumber(args[1]), tonumber(args[2]), args[3]
  math.randomseed(tonumber(tostring(wrk.thread):match("0x(%x+)") or "1", 16) % 2147483647)
  -- Every key has many values, so that a write nearly always changes what stands there, throughout: no delta is smaller.
  for i = 1, keys * variants do
    local name = "bench-" .. ((i - 1) % keys + 1)
    local value = string.rep(string.format("%08d", i), math.ceil(size / 8)):sub(1, size)
    puts[i] = wrk.format("PUT", "/api/v3/profiles/" .. name,
      { ["Content-Type"] = "application/json", ["Authorization"] = auth },
      '{"Name":"' .. name .. '","Description":"' .. value .. '"}')
  end
end

function request()
  return puts[math.random(#puts)]
end

function done(summary)
  io.write(string.format("RESULT %d %d\n", summary.requests,
    summary.errors.status + summary.errors.connect + summary.errors.read + summary.errors.timeout))
end
