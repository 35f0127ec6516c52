#include "tools/chaos/checks/instant.hpp"

#include <fmt/format.h>

#include <cmath>
#include <regex>

namespace holdfast::chaos {

std::string instant(std::int64_t at) {
  return fmt::format("{:.3f} s", static_cast<double>(at) / 1e9);
}

std::string precise_instant(std::int64_t at) {
  return fmt::format("{:.6f} s", static_cast<double>(at) / 1e9);
}

std::optional<std::int64_t> instant_in(std::string_view text) {
  static const std::regex form(R"((-?\d{1,9}\.(\d{3}|\d{6})) s\b)");
  std::cmatch found;
  if (!std::regex_search(text.data(), text.data() + text.size(), found, form))
    return std::nullopt;
  return std::llround(std::stod(found[1]) * 1e9);
}

} // namespace holdfast::chaos
