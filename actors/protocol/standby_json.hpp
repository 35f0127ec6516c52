// `GET system/standby`:
//   {"Paired":true,"Role":"active","State":"In-Sync","Epoch":4,"Node":"…","Index":812,"Forced":false,"Before":[…],
//    "SeenEpoch":4,"SeenNode":"…","ActiveId":"…","ActiveUrl":"…","Alone":false,"FirstCopy":{"Bytes":n,"Of":n},
//    "Diverged":0,"Trouble":"","Streams":[{"Id","Name","Address","Purpose","State","Electable","OnDisk","Applied","Files",
//    "LagBytes","LagMs","SilentMs"}…]}
// Pure.
#pragma once

#include "messages/standby.hpp"

#include <string>

namespace holdfast::protocol {

[[nodiscard]] std::string to_json(const msg::standby_status& status);

} // namespace holdfast::protocol
