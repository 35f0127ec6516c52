-- So many uploads, each with a name and random content of its own:
-- `wrk -t1 -s wrk_files.lua URL -- PATH COUNT BYTES AUTHORIZATION METHOD`.
-- wrk knows durations alone, so the script keeps the time and ends the process with the last answer.
local ffi = require("ffi")
ffi.cdef([[struct moment { long seconds, nanoseconds; }; int clock_gettime(int, struct moment*); void _exit(int);]])

local uploads = {}
local nothing = "GET /" -- for clients that have nothing left to send: the beginning of a request, which nobody answers
local sent, answered, refused, began = -1, 0, 0, 0 -- wrk asks for one request that it only looks at

local function now()
  local monotonic, moment = 1, ffi.new("struct moment")
  ffi.C.clock_gettime(monotonic, moment)
  return tonumber(moment.seconds) + tonumber(moment.nanoseconds) / 1e9
end

function init(args)
  local random = assert(io.open("/dev/urandom", "rb"))
  for number = 0, tonumber(args[2]) - 1 do
    uploads[number + 1] = wrk.format(args[5], string.format("%s/%d/%d", args[1], math.floor(number / 1000), number),
      { ["Content-Type"] = "application/octet-stream", ["Authorization"] = args[4] }, random:read(tonumber(args[3])))
  end
  began = now()
end

function request()
  sent = sent + 1
  return uploads[math.max(sent, 1)] or nothing
end

function response(status)
  answered = answered + 1
  if status >= 300 then refused = refused + 1 end
  if answered == #uploads then
    io.write(string.format("RESULT %f %d\n", now() - began, refused))
    io.flush()
    ffi.C._exit(0)
  end
end
