#include "crypto/random.hpp"

#include "util/hex.hpp"
#include "util/uuid.hpp"

#include <openssl/rand.h>

#include <algorithm>
#include <stdexcept>

namespace holdfast::net {

std::string random_bytes(std::size_t count) {
  std::string out(count, '\0');
  if (RAND_bytes(reinterpret_cast<unsigned char*>(out.data()), static_cast<int>(count)) != 1)
    throw std::runtime_error("the random generator failed");
  return out;
}

std::string random_hex(std::size_t bytes) {
  return msg::to_hex(random_bytes(bytes));
}

std::string random_text(std::size_t count) {
  constexpr std::string_view letters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789";
  constexpr unsigned fair = 256 - 256 % static_cast<unsigned>(letters.size());
  std::string out;
  while (out.size() < count) {
    for (const char c : random_bytes(count)) {
      const unsigned value = static_cast<unsigned char>(c);
      if (value < fair && out.size() < count)
        out += letters[value % letters.size()];
    }
  }
  return out;
}

std::string random_uuid() {
  msg::uuid_bytes uuid{};
  std::ranges::copy(random_bytes(uuid.size()), uuid.begin());
  uuid[6] = static_cast<std::uint8_t>((uuid[6] & 0x0fU) | 0x40U); // the version
  uuid[8] = static_cast<std::uint8_t>((uuid[8] & 0x3fU) | 0x80U); // the variant
  return msg::uuid_text(uuid);
}

} // namespace holdfast::net
