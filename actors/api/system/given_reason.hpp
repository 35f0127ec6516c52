// The reason that an operator gives for a change, as `?why=`. It goes into the journal. Event loop only.
#pragma once

#include "actors/api/http/request_context.hpp"
#include "util/utf8.hpp"

#include <string>

namespace holdfast::api {

/// Empty when there is none. Throws api_error 400 when it is too long, or no text.
[[nodiscard]] inline std::string given_reason(const request_context& ctx) {
  constexpr std::size_t longest = 512;
  std::string why(ctx.head().query_value("why").value_or(""));
  if (why.size() > longest || !msg::valid_utf8(why))
    throw api_error({"system",
                     "why",
                     ctx.head().method_name,
                     {"The reason must be UTF-8 of at most 512 bytes"},
                     http_status::bad_request});
  return why;
}

} // namespace holdfast::api
