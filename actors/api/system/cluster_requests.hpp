// What the routes below system/consensus share. Event loop only.
#pragma once

#include "actors/api/system/actor_calls.hpp"
#include "actors/api/system/system_services.hpp"

namespace holdfast::api {

[[nodiscard]] boost::asio::awaitable<net::http_response>
ask_cluster(request_context& ctx, system_services& with, msg::cluster_call call);
[[nodiscard]] std::string caller_of(const request_context& ctx);
[[nodiscard]] boost::asio::awaitable<bool> everybody_knows_password(system_services& with);
/// A superuser's change is recorded in the journal if the request gives a reason.
void add_cluster_route(router& into, system_services& with, net::http_method method, const char* path,
                       const admit& who, system_handler run);
/// init, join, join tokens, addresses and priorities.
void add_setup_routes(router& into, system_services& with);

} // namespace holdfast::api
