#include "objects/name_rules.hpp"

#include "util/uuid.hpp"
#include "util/values.hpp"

#include <arpa/inet.h>
#include <rapidjson/encodings.h>
#include <rapidjson/memorystream.h>

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <clocale>
#include <cwctype>
#include <stdexcept>

namespace holdfast::api {
namespace {

/// The C library's Unicode tables, whatever locale the process runs in.
locale_t unicode_locale() {
  static const locale_t locale = newlocale(LC_CTYPE_MASK, "C.UTF-8", nullptr);
  return locale;
}

bool letter_or_number(unsigned c) {
  if (c < 0x80)
    return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
  const locale_t locale = unicode_locale();
  return locale && iswalnum_l(static_cast<wint_t>(c), locale) != 0;
}

bool letter(unsigned c) {
  if (c < 0x80)
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
  const locale_t locale = unicode_locale();
  return locale && iswalpha_l(static_cast<wint_t>(c), locale) != 0;
}

std::string_view extra_characters(key_rule rule) {
  switch (rule) {
  case key_rule::user:
    return "- _.@";
  case key_rule::param:
    return "- _./";
  case key_rule::endpoint:
    return "- _.:";
  default:
    return "- _.";
  }
}

bool may_start_with_number(key_rule rule) {
  return rule == key_rule::number_name || rule == key_rule::endpoint;
}

} // namespace

bool valid_name(key_rule rule, std::string_view name) {
  if (rule == key_rule::any)
    return !name.empty();
  if (rule == key_rule::uuid)
    return msg::is_uuid(name);
  if (rule == key_rule::address)
    return address_key(name).has_value();
  const bool number_first = may_start_with_number(rule);
  const auto extra = extra_characters(rule);
  rapidjson::MemoryStream in(name.data(), name.size());
  std::size_t count = 0;
  for (; in.Tell() < name.size(); ++count) {
    unsigned c = 0;
    if (!rapidjson::UTF8<>::Decode(in, &c) || in.Tell() > name.size())
      return false;
    const bool is_extra = count > 0 && c < 0x80 && extra.find(static_cast<char>(c)) != std::string_view::npos;
    if (!is_extra && !(count > 0 || number_first ? letter_or_number(c) : letter(c)))
      return false;
  }
  return count >= 2;
}

std::optional<std::string> address_key(std::string_view text) {
  in_addr parsed{};
  if (inet_pton(AF_INET, std::string(text).c_str(), &parsed) != 1)
    return std::nullopt;
  return fmt::format("{:08X}", ntohl(parsed.s_addr));
}

bool is_address(std::string_view text) {
  in6_addr parsed{};
  const std::string copy(text);
  return inet_pton(AF_INET, copy.c_str(), &parsed) == 1 || inet_pton(AF_INET6, copy.c_str(), &parsed) == 1;
}

std::string stored_key(const kind& desc, std::string_view asked) {
  if (desc.rule == key_rule::address)
    if (auto key = address_key(asked))
      return *key;
  std::string key(asked);
  if (desc.rule == key_rule::uuid && msg::is_uuid(key))
    for (auto& c : key)
      c = c >= 'A' && c <= 'F' ? static_cast<char>(c - 'A' + 'a') : c;
  return key;
}

std::optional<std::string> parse_hardware_address(std::string_view text) {
  constexpr std::string_view separators = ":-. ";
  constexpr std::size_t ethernet = 12, eui64 = 16, infiniband = 40; // digits
  const auto lower = util::to_lower(util::trim(text));
  // Groups of one byte may lack a leading zero, as ether_aton() allows.
  const bool bytewise = std::ranges::count_if(lower, [=](char c) { return separators.find(c) != separators.npos; }) >= 5;
  std::string digits;
  for (std::size_t from = 0; from <= lower.size();) {
    const auto size = std::min(lower.find_first_of(separators, from), lower.size()) - from;
    if (size == 0 || (bytewise ? size > 2 : size % 2 != 0))
      return std::nullopt;
    digits.append(size == 1 ? "0" : "").append(lower, from, size);
    from += size + 1;
  }
  if (digits.size() == ethernet + 2 && digits.starts_with("01")) // the hardware type, as in BOOTIF
    digits.erase(0, 2);
  if ((digits.size() != ethernet && digits.size() != eui64 && digits.size() != infiniband) ||
      digits.find_first_not_of("0123456789abcdef") != std::string::npos)
    return std::nullopt;
  for (auto at = digits.size() - 2; at > 0; at -= 2)
    digits.insert(at, 1, ':');
  return digits;
}

std::string normal_hardware_address(std::string_view text) {
  if (auto address = parse_hardware_address(text))
    return std::move(*address);
  auto digits = util::to_lower(util::trim(text));
  std::erase_if(digits, [](char c) { return c == ':' || c == '-' || c == '.'; });
  if (digits.size() % 2 != 0 || digits.find_first_not_of("0123456789abcdef") != std::string::npos)
    return std::string(text);
  std::string out;
  for (std::size_t at = 0; at < digits.size(); at += 2)
    out.append(at == 0 ? "" : ":").append(digits, at, 2);
  return out;
}

} // namespace holdfast::api
