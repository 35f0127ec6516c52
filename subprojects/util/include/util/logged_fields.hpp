// Reads back what log_line wrote. Pure; any thread.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace holdfast::msg {

/// Keys and values in their order, without quotes and escapes. Text within the quotes of a value is no key. Empty for a line that
/// does not begin with `event=`.
[[nodiscard]] std::vector<std::pair<std::string, std::string>> logged_fields(std::string_view line);

} // namespace holdfast::msg
