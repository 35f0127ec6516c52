// The definition of "ready". The service manager waits for is_ready(), and /health/ready also for is_replicating().
#pragma once

#include "actors/api/http/first_loop.hpp"
#include "actors/api/http/request_context.hpp"
#include "actors/api/system/node_client.hpp"

namespace holdfast::api {

/// Whether a client can log in here and use the API. `view` is what this node has applied; it and `pair` may be null. Pure.
[[nodiscard]] bool is_ready(const msg::node_status& node,
                            const std::optional<msg::consensus_status>& consensus,
                            const msg::object_view* view, const msg::standby_status* pair);

/// False for a new member without its vote or files, and for one that has stopped taking entries for lack of space. Pure.
[[nodiscard]] bool is_replicating(const msg::consensus_status& consensus);

/// While this node creates the built-in objects at its first start, holds a request back for up to 2 s. False if it must be
/// refused, because it is a write and they are still missing.
[[nodiscard]] boost::asio::awaitable<bool> await_builtins(first_loop_services& shared,
                                                          const net::http_head& head,
                                                          const boost::asio::any_io_executor& loop);

} // namespace holdfast::api
