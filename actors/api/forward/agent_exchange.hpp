// Adapts responses to the agent's proxy (http/agent_proxy.hpp), so that the agent survives a failover.
#pragma once

#include "net/http/http_exchange.hpp"

#include <memory>

namespace holdfast::api {

/// Announces one byte more than a 503 or 504 has, if the request is safe to repeat. The agent then retries it instead of
/// failing its job. Pure.
[[nodiscard]] net::http_response retried_by_agent(const net::http_head& head, net::http_response response);

/// Applies retried_by_agent() to the response. With `can_fail_over` every response also closes its connection: an idle
/// connection to a host that has lost power would fail the agent's next request. Event loop only.
[[nodiscard]] std::shared_ptr<net::http_exchange>
adapted_to_agent(std::shared_ptr<net::http_exchange> exchange, bool can_fail_over);

} // namespace holdfast::api
