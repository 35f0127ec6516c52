#include "util/base64.hpp"

#include <openssl/evp.h>

#include <array>

namespace holdfast::net {

namespace {

const unsigned char* octets_of(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}

/// A table, since comparisons would take a branch that nobody can predict for each character.
constexpr auto in_base64 = [] {
  std::array<bool, 256> out{};
  for (const char c : std::string_view("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/"))
    out[static_cast<unsigned char>(c)] = true;
  return out;
}();

} // namespace

std::string to_base64(std::string_view bytes) {
  std::string out((bytes.size() + 2) / 3 * 4 + 1, '\0');
  const int size = EVP_EncodeBlock(reinterpret_cast<unsigned char*>(out.data()), octets_of(bytes),
                                   static_cast<int>(bytes.size()));
  out.resize(static_cast<std::size_t>(size));
  return out;
}

std::optional<std::string> from_base64(std::string_view text) {
  if (text.size() % 4 != 0 || text.size() > (std::size_t{1} << 24))
    return std::nullopt;
  std::size_t padding = 0;
  while (padding < 2 && text.size() > padding && text[text.size() - 1 - padding] == '=')
    ++padding;
  // OpenSSL forgives blanks at the ends, which would give one secret several spellings.
  for (const char c : text.substr(0, text.size() - padding)) {
    if (!in_base64[static_cast<unsigned char>(c)])
      return std::nullopt;
  }
  std::string out(text.size() / 4 * 3, '\0');
  if (EVP_DecodeBlock(reinterpret_cast<unsigned char*>(out.data()), octets_of(text),
                      static_cast<int>(text.size())) < 0)
    return std::nullopt;
  out.erase(out.size() - padding);
  if (padding > 0 && !text.ends_with(to_base64(std::string_view(out).substr(out.size() - (3 - padding)))))
    return std::nullopt; // stray bits under the padding
  return out;
}

std::string to_base64url(std::string_view bytes) {
  auto out = to_base64(bytes);
  while (out.ends_with('='))
    out.pop_back();
  for (char& c : out)
    c = c == '+' ? '-' : c == '/' ? '_' : c;
  return out;
}

std::optional<std::string> from_base64url(std::string_view text) {
  if (text.find_first_of("+/=") != std::string_view::npos || text.size() % 4 == 1)
    return std::nullopt;
  std::string copy(text);
  for (char& c : copy)
    c = c == '-' ? '+' : c == '_' ? '/' : c;
  copy.append((4 - copy.size() % 4) % 4, '=');
  return from_base64(copy);
}

} // namespace holdfast::net
