#include "actors/api/http/responses.hpp"

#include "util/unicode.hpp"

#include <algorithm>

namespace holdfast::api {

net::http_response to_response(const error_body& error) {
  net::http_response out;
  out.status = error.code;
  out.body = to_json(error);
  if (error.code == http_status::unauthorized)
    out.headers.emplace_back("WWW-Authenticate", "Basic realm=\"api\", charset=\"UTF-8\"");
  if (error.code == http_status::service_unavailable || error.code == http_status::too_many_requests)
    out.headers.emplace_back("Retry-After", error.code == http_status::service_unavailable ? "1" : "2");
  if (error.not_done)
    out.headers.emplace_back("X-Holdfast-Not-Done", "1");
  if (!error.cause.empty())
    out.headers.emplace_back("X-Holdfast-Cause", error.cause);
  if (!error.location.empty())
    out.headers.emplace_back("Location", error.location);
  return out;
}

net::http_response json_response(std::string body, unsigned status) {
  net::http_response out;
  out.status = status;
  out.body = std::move(body);
  return out;
}

net::http_response empty_response(unsigned status) {
  net::http_response out;
  out.status = status;
  return out;
}

void add_warning(net::http_response& response, std::string_view text) {
  constexpr std::size_t longest = 300;
  auto safe = util::escape_controls(text.substr(0, longest));
  std::ranges::replace(safe, '"', '\'');
  std::ranges::replace(safe, '\\', '/');
  response.headers.emplace_back("Warning", "299 - \"" + safe + '"');
}

} // namespace holdfast::api
