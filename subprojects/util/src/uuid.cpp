#include "util/uuid.hpp"

#include "util/hex.hpp"

#include <algorithm>

namespace holdfast::msg {

namespace {

constexpr std::size_t uuid_length = 36;
constexpr std::array<std::size_t, 4> dashes{8, 13, 18, 23}; ///< their places in the text

} // namespace

std::optional<uuid_bytes> parse_uuid(std::string_view text) {
  if (text.size() != uuid_length)
    return std::nullopt;
  uuid_bytes out{};
  std::size_t at = 0;
  for (auto& byte : out) {
    if (std::ranges::find(dashes, at) != dashes.end() && text[at++] != '-')
      return std::nullopt;
    const int high = hex_value(text[at]);
    const int low = hex_value(text[at + 1]);
    if (high < 0 || low < 0)
      return std::nullopt;
    byte = static_cast<std::uint8_t>(high * 16 + low);
    at += 2;
  }
  return out;
}

bool is_uuid(std::string_view text) {
  return parse_uuid(text).has_value();
}

std::string uuid_text(const uuid_bytes& bytes) {
  auto out = to_hex(bytes);
  for (const auto at : dashes)
    out.insert(at, 1, '-');
  return out;
}

} // namespace holdfast::msg
