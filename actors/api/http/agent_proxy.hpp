// Requests that come through the local proxy of drpcli's agent (contract §0.10). Pure: any thread.
//
// The agent and its scripts talk to a Unix socket, behind which a Go reverse proxy talks to the server. drpcli retries a
// request only when that socket closes without a response, and never because of a status:
//   - If the server's connection fails before the response headers, the proxy responds 502 and the agent gives up.
//   - If it fails inside a short body of announced length, the proxy closes the socket and the agent retries.
#pragma once

#include "net/http/http_exchange.hpp"

#include <string_view>

namespace holdfast::api {

/// Added by a member that forwards such a request, because forwarding replaces Host.
inline constexpr std::string_view agent_proxy_header = "x-holdfast-agent-proxy";

/// The proxy passes on the Host of the agent's URL, http://unix. This is the same for every kind of credential.
[[nodiscard]] inline bool connected_to_agent_proxy(const net::http_head& head) {
  return head.peer_node.empty() && head.header("host") == "unix";
}

/// Also true for a request that another member forwarded.
[[nodiscard]] inline bool sent_by_agent_proxy(const net::http_head& head) {
  return head.peer_node.empty() ? connected_to_agent_proxy(head) : !head.header(agent_proxy_header).empty();
}

/// The status that a plain handler returns after it has streamed the response itself.
inline constexpr unsigned response_already_sent = 0;

} // namespace holdfast::api
