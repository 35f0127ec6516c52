// The warning that a field was stored with another value than the client sent.
#pragma once

#include <string_view>

namespace holdfast::msg {

/// Each begins with this, so that a command that has chosen the values itself can omit them.
inline constexpr std::string_view override_warning_start = "the server stored ";

} // namespace holdfast::msg
