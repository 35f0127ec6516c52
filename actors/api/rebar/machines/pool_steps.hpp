// Runs a pool move in as many writes as it needs. Event loop.
#pragma once

#include "actors/api/http/request_context.hpp"
#include "rebar/machines/pool_moves.hpp"

namespace holdfast::api {

/// Returns the list of all moved machines. An error after the first write says how many were moved.
[[nodiscard]] boost::asio::awaitable<net::http_response> run_pool_move(request_context& ctx,
                                                                       pool_order& order);

} // namespace holdfast::api
