// The formatting rules of Go's fmt package.
#pragma once

#include "runtime.hpp"

namespace holdfast::gotemplate {

/// One directive, such as %-8.3f.
struct format_spec {
  char32_t verb = 'v';
  bool plus = false;
  bool minus = false;
  bool sharp = false;
  bool space = false;
  bool zero = false;
  bool go_syntax = false; ///< %#v
  std::size_t width = 0;  ///< In runes.
  std::optional<std::size_t> precision;
};

void format_value(text_builder& out, value data, const format_spec& spec = {});
/// Sprint: separates operands by a space if neither is a string.
void format_operands(text_builder& out, arguments operands);
/// Sprintf
void format_directives(text_builder& out, std::string_view format, arguments operands);

// These return false, without output, if the verb does not apply to the type.
[[nodiscard]] bool format_integer(text_builder& out, value number, const format_spec& spec);
[[nodiscard]] bool format_float(text_builder& out, double number, const format_spec& spec);
[[nodiscard]] bool format_string(text_builder& out, std::string_view text, const format_spec& spec);

void write_padded(text_builder& out, std::string_view text, const format_spec& spec);
/// strconv.Quote
void write_quoted(text_builder& out, std::string_view text, char quote = '"', bool ascii_only = false);
/// The fewest digits that identify a finite number that is not negative.
[[nodiscard]] std::string shortest_float(double magnitude, bool scientific);

} // namespace holdfast::gotemplate
