// HTTP clients for the API ports of other members.
#pragma once

#include "messages/routing_view.hpp"
#include "net/http/http_client.hpp"

namespace holdfast::api {

/// For a client of fellow members' APIs. The view must have credentials.
[[nodiscard]] net::http_client_options options_for_members(const msg::routing_view& view);
/// Creates the client or changes its options. Its sockets run on the loop under `executor` and are never held, because
/// requests that are served during a suspension share them.
void configure_client(std::unique_ptr<net::http_client>& client, const boost::asio::any_io_executor& executor,
                      net::http_client_options options);

} // namespace holdfast::api
