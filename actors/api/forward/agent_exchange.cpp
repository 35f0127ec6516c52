#include "actors/api/forward/agent_exchange.hpp"

#include "actors/api/forward/forward_rules.hpp"
#include "actors/serving/amended_exchange.hpp"
#include "objects/model/model.hpp"

#include <algorithm>
#include <string>
#include <utility>

namespace holdfast::api {
namespace {

net::http_response closing_connection(net::http_response response) {
  if (std::ranges::none_of(response.headers, [](const auto& field) { return field.first == "Connection"; }))
    response.headers.emplace_back("Connection", "close");
  return response;
}

/// A repeated log write is appended once, and the agent's state changes test the previous state. Creating a job does not
/// qualify: a repeat could step over a change of bootenv, for which the agent must reboot first.
bool updates_agent_work(const net::http_head& head) {
  return (head.method == net::http_method::put || head.method == net::http_method::patch) &&
         head.path.starts_with("/api/v3/" + std::string(installed_model().agents.owned_kind) + "/");
}

bool agent_should_retry(const net::http_head& head, const net::http_response& response) {
  if (response.status != http_status::service_unavailable && response.status != http_status::gateway_timeout)
    return false;
  // These report the state of the cluster, so their errors are results.
  if (!head.path.starts_with("/api/v3/") || head.path.starts_with("/api/v3/system/"))
    return false;
  if (head.method == net::http_method::get || updates_agent_work(head))
    return true;
  // A response to HEAD has no body to cut short, and drpcli cannot send a file twice.
  return head.method != net::http_method::head && !moves_content(head) &&
         says_not_done(response.status, response.headers);
}

} // namespace

net::http_response retried_by_agent(const net::http_head& head, net::http_response response) {
  if (!agent_should_retry(head, response))
    return response;
  response.headers.emplace_back("Content-Length", std::to_string(response.text().size() + 1));
  return closing_connection(std::move(response));
}

std::shared_ptr<net::http_exchange> adapted_to_agent(std::shared_ptr<net::http_exchange> exchange,
                                                     bool can_fail_over) {
  return with_amended_responses(
      std::move(exchange),
      [can_fail_over](const net::http_head& request, net::http_response response, bool streamed) {
        if (!streamed)
          response = retried_by_agent(request, std::move(response));
        if (can_fail_over)
          return closing_connection(std::move(response));
        return response;
      });
}

} // namespace holdfast::api
