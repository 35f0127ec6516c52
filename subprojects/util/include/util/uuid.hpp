// UUIDs as text: 8-4-4-4-12 hexadecimal digits (RFC 9562 §4). Pure; any thread.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace holdfast::msg {

using uuid_bytes = std::array<std::uint8_t, 16>;

/// Digits of either case.
[[nodiscard]] std::optional<uuid_bytes> parse_uuid(std::string_view text);
[[nodiscard]] bool is_uuid(std::string_view text);
/// Lower case.
[[nodiscard]] std::string uuid_text(const uuid_bytes& bytes);

} // namespace holdfast::msg
