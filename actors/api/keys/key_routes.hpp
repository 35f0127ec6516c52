// The routes below /api/v3/kv.
#pragma once

#include "actors/api/http/router.hpp"

namespace holdfast::api {

class key_expiry;

/// `expiry` outlives the router. It is empty while this node is not active.
void add_key_routes(router& into, const std::weak_ptr<key_expiry>& expiry);

} // namespace holdfast::api
