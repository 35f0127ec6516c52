// Random values that cannot be guessed, from OpenSSL's generator. Each throws std::runtime_error when the
// generator fails. Any thread.
#pragma once

#include <cstddef>
#include <string>

namespace holdfast::net {

[[nodiscard]] std::string random_bytes(std::size_t count);
/// `bytes` random bytes in lower-case hexadecimal digits.
[[nodiscard]] std::string random_hex(std::size_t bytes);
/// `count` letters and digits, about 5.95 bits each.
[[nodiscard]] std::string random_text(std::size_t count);
/// A UUID of version 4 (RFC 9562 §5.4).
[[nodiscard]] std::string random_uuid();

} // namespace holdfast::net
