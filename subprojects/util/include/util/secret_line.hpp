// Finds the secret in a file that may also have a header and comments. Pure.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace holdfast::util {

struct secret_line {
  std::string text;       ///< with its blanks
  std::size_t number = 1; ///< of its line
  std::string warning{};  ///< about a doubtful part of the file; quotes nothing
};

/// The first line of decode_text() that is no comment. Throws input_error if there is none, if line 1 is empty, or
/// if the line may be a header of the real secret.
[[nodiscard]] secret_line find_secret(std::string_view bytes, std::string_view source);

/// Line 1, unless find_secret() returns it. Releases before 0.6.0 took that line for the secret, so it may be in use.
/// Throws input_error as decode_text() does.
[[nodiscard]] std::string header_line(std::string_view bytes, std::string_view source);

} // namespace holdfast::util
