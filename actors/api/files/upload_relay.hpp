// While this member's file root has failed, another member receives its uploads. The client's credential is passed on, and
// that member judges it. A request from a member is never passed on again. Event loop only.
#pragma once

#include "actors/api/http/request_context.hpp"

#include <boost/asio/awaitable.hpp>

#include <optional>
#include <string>

namespace holdfast::api {

/// Returns the other member's response to the request of `ctx`. `first_bytes` were already read from its body.
/// Nothing: the root works or no member can take the request, and no more of the body was read.
boost::asio::awaitable<std::optional<net::http_response>> relay_upload(request_context& ctx,
                                                                       std::string first_bytes);
/// The same for a request whose body has not been read.
boost::asio::awaitable<std::optional<net::http_response>> relay_upload(request_context& ctx);

} // namespace holdfast::api
