// `GET system/standby/stream?content=objects`: the objects that this user may list, and then every change of one, as JSON text
// messages of a websocket. For multi-site managers and other readers that need no log (B-14, PRE-03).
//   {"Type":"begin","Epoch","Node","Index"}  {"Type":"object","Prefix","Key","Rev","Object"}…  {"Type":"live","Index"}
//   {"Type":"change","Index","Prefix","Key","Rev","Object"}   Object null: deleted   {"Type":"beat","Index"}
// Everything up to an Index has been told. `?from=INDEX&epoch=EPOCH&node=NODE` goes on after that entry when no object has
// changed and no node was promoted since, else it begins anew. It ends (1012) when the rights of the user may have changed.
// Event loop only.
#pragma once

#include "actors/api/http/request_context.hpp"

#include <boost/asio/awaitable.hpp>

namespace holdfast::api {

/// `ctx.admission` asks again who the user is.
[[nodiscard]] boost::asio::awaitable<void> serve_object_stream(request_context& ctx);

} // namespace holdfast::api
