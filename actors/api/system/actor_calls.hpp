// Between HTTP and the typed calls of other actors.
#pragma once

#include "actors/api/http/request_context.hpp"
#include "actors/protocol/outcome_status.hpp"
#include "util/json_fields.hpp"

namespace holdfast::api {

/// Throws the refusal of a failed call. `name` is the key in the error body.
template <class... Bodies>
void require_success(const request_context& ctx, std::string_view name,
                     const msg::call_result<Bodies...>& result) {
  if (!result.ok())
    throw api_error({"system", std::string(name), ctx.head().method_name, result.messages,
                     protocol::to_status(result.status)});
}

template <class... Bodies>
[[nodiscard]] net::http_response render(const request_context& ctx, std::string_view name,
                                        const msg::call_result<Bodies...>& result) {
  require_success(ctx, name, result);
  return json_response(json::encode(result.body), protocol::to_status(result.status));
}

template <class Call>
[[nodiscard]] Call parse_call(const request_context& ctx, std::string_view body) {
  auto call = json::decode<Call>(body);
  if (!call)
    throw api_error({"system",
                     std::string(Call::name),
                     ctx.head().method_name,
                     {"The request cannot be read: its body must be a JSON object"},
                     http_status::bad_request});
  return std::move(*call);
}

} // namespace holdfast::api
