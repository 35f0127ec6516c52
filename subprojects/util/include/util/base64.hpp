// Base64 (RFC 4648), by OpenSSL. Strict: bytes have one spelling, without blanks or line ends. Pure; any
// thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace holdfast::net {

/// The standard alphabet, padded.
[[nodiscard]] std::string to_base64(std::string_view bytes);
/// At most 16 MiB of text.
[[nodiscard]] std::optional<std::string> from_base64(std::string_view text);
/// The URL alphabet without padding (RFC 4648 §5).
[[nodiscard]] std::string to_base64url(std::string_view bytes);
[[nodiscard]] std::optional<std::string> from_base64url(std::string_view text);

} // namespace holdfast::net
