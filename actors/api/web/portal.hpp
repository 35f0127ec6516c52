// Cross-origin resource sharing (CORS, the Fetch standard) for the one portal that --ui-origin names. Its
// scripts may call the API with a credential that they put into Authorization themselves. What a browser
// remembers stays useless to them, for Access-Control-Allow-Credentials is never sent. Event loop only.
#pragma once

#include "net/http/http_exchange.hpp"

#include <memory>
#include <optional>
#include <string_view>

namespace holdfast::api {

/// True when a page of `origin` ("https://host[:port]"; empty: there is no portal) has sent the request to this
/// node. What another member passes on is answered to the browser by that member.
[[nodiscard]] bool comes_from_portal(const net::http_head& head, std::string_view origin);

/// The answer to a browser that asks whether it may send a request. Nothing for every other request.
[[nodiscard]] std::optional<net::http_response> preflight_answer(const net::http_head& head);

/// The same exchange, whose answer the page that asked may read.
[[nodiscard]] std::shared_ptr<net::http_exchange>
readable_by_portal(std::shared_ptr<net::http_exchange> exchange);

} // namespace holdfast::api
