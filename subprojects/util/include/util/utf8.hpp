// Pure; any thread.
#pragma once

#include <string_view>

namespace holdfast::msg {

/// True for well-formed UTF-8 (RFC 3629: no overlong forms, no surrogates, at most U+10FFFF).
[[nodiscard]] bool valid_utf8(std::string_view text);

} // namespace holdfast::msg
