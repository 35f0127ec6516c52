// Serves the web page at /ui/. Its files are the same in every cluster and tell nothing of this one, so no
// credential is asked for; all facts come from the API. Pure: any thread.
#pragma once

#include "net/http/http_exchange.hpp"

#include <optional>

namespace holdfast::api {

/// The answer to GET or HEAD of a file of the page, of `/ui`, and of `/` when a browser asks. Nothing for every
/// other request: those are the router's.
[[nodiscard]] std::optional<net::http_response> page_answer(const net::http_head& head);

} // namespace holdfast::api
