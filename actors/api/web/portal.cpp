#include "actors/api/web/portal.hpp"

#include "actors/serving/amended_exchange.hpp"

#include <utility>

namespace holdfast::api {

bool comes_from_portal(const net::http_head& head, std::string_view origin) {
  return !origin.empty() && head.peer_node.empty() && head.header("origin") == origin;
}

std::optional<net::http_response> preflight_answer(const net::http_head& head) {
  if (head.method_name != "OPTIONS" || head.header("access-control-request-method").empty())
    return std::nullopt;
  net::http_response out;
  out.status = http_status::no_content;
  out.headers = {{"Access-Control-Allow-Methods", "GET, HEAD, POST, PUT, PATCH, DELETE"},
                 {"Access-Control-Allow-Headers", "Authorization, *"}, // the star leaves Authorization out
                 {"Access-Control-Max-Age", "600"}};
  return out;
}

std::shared_ptr<net::http_exchange> readable_by_portal(std::shared_ptr<net::http_exchange> exchange) {
  return with_amended_responses(std::move(exchange), [](const net::http_head& request, net::http_response response, bool) {
    response.headers.emplace_back("Access-Control-Allow-Origin", request.header("origin"));
    response.headers.emplace_back("Access-Control-Expose-Headers", "*");
    response.headers.emplace_back("Vary", "Origin");
    return response;
  });
}

} // namespace holdfast::api
