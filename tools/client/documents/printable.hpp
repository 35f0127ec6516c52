// Makes text that a server sent safe for a terminal, which would take control characters as orders. Pure.
#pragma once

#include <string>
#include <string_view>

namespace holdfast::cli {

/// Takes the first character off `text`, which is not empty. A byte that is no part of well-formed UTF-8 gives '?'.
[[nodiscard]] char32_t take_character(std::string_view& text);

/// Well-formed UTF-8 in one line. Tabs and ends of lines become blanks. All other control characters (C0, DEL, C1), and
/// those that change the direction of text, become '?'.
[[nodiscard]] std::string printable(std::string_view text);

/// The same, but ends of lines stay.
[[nodiscard]] std::string printable_lines(std::string_view text);

} // namespace holdfast::cli
