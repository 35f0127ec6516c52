// Text for readers that take UTF-8 alone, out of bytes that a client or a file system chose. Pure; any thread.
#pragma once

#include <string>
#include <string_view>

namespace holdfast::msg {

/// Puts U+FFFD for each byte that is part of no well-formed character.
[[nodiscard]] std::string as_utf8(std::string_view text);

} // namespace holdfast::msg
