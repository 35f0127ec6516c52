// Lets a caller change the responses of an exchange, whichever handler sends them.
#pragma once

#include "net/http/http_exchange.hpp"

#include <functional>
#include <memory>

namespace holdfast::api {

/// `streamed`: the body follows in chunks and is not part of `response`.
using response_amendment = std::function<net::http_response(const net::http_head& request,
                                                            net::http_response response, bool streamed)>;

[[nodiscard]] std::shared_ptr<net::http_exchange>
with_amended_responses(std::shared_ptr<net::http_exchange> exchange, response_amendment amend);

} // namespace holdfast::api
