// Registers every route over objects when the API is put together. Event loop.
#pragma once

#include "actors/api/events/event_hub.hpp"
#include "actors/api/events/log_ring.hpp"
#include "actors/api/http/router.hpp"

#include <memory>

namespace holdfast::api {

/// Adds objects, indexes, interfaces, files, events, websocket, logs and the
/// generic routes of every prefix. `hub` outlives the router; `ring` may be null.
void add_all_routes(router& routes, event_hub& hub, std::shared_ptr<log_ring> ring);

} // namespace holdfast::api
