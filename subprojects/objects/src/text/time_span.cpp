#include "objects/text/time_span.hpp"

#include "util/values.hpp"

namespace holdfast::api {

std::optional<std::chrono::nanoseconds> parse_span(std::string_view text,
                                                   std::chrono::nanoseconds default_unit) {
  const auto span = util::parse_duration(text, default_unit);
  return span && *span <= std::chrono::days(36500) ? span : std::nullopt;
}

} // namespace holdfast::api
