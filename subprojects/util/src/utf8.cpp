#include "util/utf8.hpp"

#include "util/utf8_repair.hpp"

#include <cstddef>
#include <cstdint>

namespace holdfast::msg {

bool valid_utf8(std::string_view text) {
  std::size_t i = 0;
  while (i < text.size()) {
    const auto lead = static_cast<unsigned char>(text[i]);
    if (lead < 0x80) {
      ++i;
      continue;
    }
    std::size_t more = 0;
    std::uint32_t code = 0;
    std::uint32_t least = 0;
    if (lead >= 0xc2 && lead <= 0xdf)
      more = 1, code = lead & 0x1fU, least = 0x80;
    else if (lead >= 0xe0 && lead <= 0xef)
      more = 2, code = lead & 0x0fU, least = 0x800;
    else if (lead >= 0xf0 && lead <= 0xf4)
      more = 3, code = lead & 0x07U, least = 0x10000;
    else
      return false;
    if (text.size() - i <= more)
      return false;
    for (std::size_t k = 1; k <= more; ++k) {
      const auto next = static_cast<unsigned char>(text[i + k]);
      if ((next & 0xc0U) != 0x80U)
        return false;
      code = (code << 6U) | (next & 0x3fU);
    }
    if (code < least || code > 0x10ffff || (code >= 0xd800 && code <= 0xdfff))
      return false;
    i += more + 1;
  }
  return true;
}

std::string as_utf8(std::string_view text) {
  constexpr std::size_t longest_character = 4;
  std::string out;
  while (!text.empty()) {
    std::size_t size = 1;
    while (size <= longest_character && !valid_utf8(text.substr(0, size)))
      ++size;
    const bool good = size <= longest_character;
    out += good ? text.substr(0, size) : "\xef\xbf\xbd";
    text.remove_prefix(good ? size : 1);
  }
  return out;
}

} // namespace holdfast::msg
