// The secret that encrypts secure params and sealed keys.
#pragma once

#include "actors/api/http/request_context.hpp"

namespace holdfast::api {

/// Creates it on first use, as the principal "system".
boost::asio::awaitable<std::string> param_secret(request_context& ctx);

} // namespace holdfast::api
