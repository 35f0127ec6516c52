// Builds the responses of the API. Pure; any thread.
#pragma once

#include "net/http/http_exchange.hpp"
#include "objects/error_body.hpp"

namespace holdfast::api {

/// The whole answer: status, Content-Type application/json, body. 401 carries WWW-Authenticate, 503
/// Retry-After; not_done says so in X-Holdfast-Not-Done, `location` in Location.
[[nodiscard]] net::http_response to_response(const error_body& error);
/// 200 with a JSON body (or another status). The router sets what else the contract asks of every success.
[[nodiscard]] net::http_response json_response(std::string body, unsigned status = http_status::ok);
/// A success without a body that still says application/json.
[[nodiscard]] net::http_response empty_response(unsigned status = http_status::no_content);

/// Adds a Warning header with the code 299, as Kubernetes does, for a part of a successful request that has no effect.
void add_warning(net::http_response& response, std::string_view text);

} // namespace holdfast::api
