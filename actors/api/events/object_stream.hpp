// `GET system/standby/stream?content=objects`: the objects that this user may list, and then every change of one, as JSON text
// messages of a websocket. For multi-site managers and other readers that need no log (B-14, PRE-03).
//   {"Type":"begin","Cluster","Epoch","Node","Index"}  {"Type":"object","Prefix","Key","Rev","Object"}…  {"Type":"live","Index"}
//   {"Type":"change","Index","Prefix","Key","Rev","Object"}   Object null: deleted   {"Type":"beat","Index"}
// Everything up to an Index has been told, except for that of `begin`. `?from=INDEX&cluster=CLUSTER&epoch=EPOCH&node=NODE` goes on after
// that entry, with one `change` for each object that was touched since and then `live`. It begins anew when one of the three names
// differs, or missed_keys says so. It ends (1012) when the rights of the user may have changed. Event loop only.
#pragma once

#include "actors/api/events/log_reading.hpp"
#include "actors/api/http/request_context.hpp"

#include <boost/asio/awaitable.hpp>

namespace holdfast::api {

/// `ctx.admission` asks again who the user is. `own_id`: ConsensusID of this node.
[[nodiscard]] boost::asio::awaitable<void> serve_object_stream(request_context& ctx, log_reading& log,
                                                               std::string own_id);

} // namespace holdfast::api
