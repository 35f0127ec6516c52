// The one definition of "ready", for /health/ready and for the service manager.
#pragma once

#include "actors/api/http/first_loop.hpp"
#include "actors/api/http/request_context.hpp"
#include "actors/api/system/node_client.hpp"

namespace holdfast::api {

/// Each pointer may be null.
struct readiness_facts {
  msg::view_ptr view; ///< what this node has applied
  std::optional<msg::consensus_status> status;
  msg::routing_view_ptr routing;
  serving::role role = serving::role::standalone;
  msg::store_phase phase = msg::store_phase::ready;
  msg::standby_status_ptr pair;
};

/// Whether no fault keeps this node from serving requests. Pure.
[[nodiscard]] bool serves_requests(const std::optional<msg::consensus_status>& status,
                                   const msg::routing_view_ptr& routing);

/// Whether a client can log in here and use the API. Pure.
[[nodiscard]] bool is_ready(const readiness_facts& facts);

/// While this node creates the built-in objects at its first start, holds a request back for up to 2 s. False if it must be
/// refused, because it is a write and they are still missing.
[[nodiscard]] boost::asio::awaitable<bool> await_builtins(first_loop_services& shared,
                                                          const net::http_head& head,
                                                          const boost::asio::any_io_executor& loop);

} // namespace holdfast::api
