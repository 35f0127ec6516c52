// Text and secrets from files and pipes, as any editor or shell writes them.
#pragma once

#include <cstddef>
#include <stdexcept>
#include <string>
#include <string_view>

namespace holdfast::util {

/// Names the source and the cause. It never quotes the content, which may be secret.
struct input_error : std::runtime_error {
  using std::runtime_error::runtime_error;
};

/// All bytes of a file or pipe, at most `limit`. Blocks. Throws input_error.
[[nodiscard]] std::string read_file(const std::string& path, std::size_t limit = std::size_t{1} << 20);

/// Removes a byte order mark, converts UTF-16 that has one to UTF-8, and turns CRLF and CR into LF.
/// Throws input_error for a NUL or for invalid UTF-16. Other encodings pass unchanged.
[[nodiscard]] std::string decode_text(std::string_view bytes, std::string_view source);

/// The text of find_secret() (util/secret_line.hpp), for a credential whose wrong value a server would refuse anyway.
[[nodiscard]] std::string decode_secret(std::string_view bytes, std::string_view source);

/// "SOURCE, line N" for the byte at `offset`.
[[nodiscard]] std::string locate_offset(std::string_view source, std::string_view text, std::size_t offset);

} // namespace holdfast::util
