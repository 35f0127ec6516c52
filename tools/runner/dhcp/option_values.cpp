#include "tools/runner/dhcp/option_values.hpp"

#include "tools/client/settings.hpp"
#include "tools/runner/dhcp/addresses.hpp"
#include "util/ip_text.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <utility>

namespace holdfast::cli {

namespace {

// The codes that have a type in Digital Rebar's notation. Any other takes decimal bytes or `string:TEXT`.
constexpr std::array address_options{1,  3,  4,  5,  6,  7,  8,  9,  10, 11, 16, 21, 28, 32, 33, 41,
                                     42, 44, 45, 48, 49, 65, 68, 69, 70, 71, 72, 73, 74, 75, 76};
constexpr std::array text_options{12, 14, 15, 17, 18, 40, 47, 60, 64, 66, 67, 100, 101};
constexpr std::array one_byte_options{19, 20, 23, 27, 29, 30, 31, 34, 36, 37, 39, 46};
constexpr std::array two_byte_options{13, 22, 26};
constexpr std::array four_byte_options{2, 24, 35, 38, 58, 59};
constexpr int time_offset_option = 2;
constexpr int user_class_option = 77;
constexpr int architecture_option = 93;

// Codes without such a type, for which Holdfast also accepts a readable notation.
constexpr std::array later_text_options{114, 209, 210, 252};
constexpr std::array later_four_byte_options{108, 211};
constexpr int search_list_option = 119;
constexpr int routes_option = 121;
constexpr int tftp_servers_option = 150;

// dnsmasq sets the first itself, and does not read hexadecimal bytes for the others (opttab in its dhcp-common.c).
constexpr std::array protocol_options{50, 51, 52, 53, 54, 55, 56, 57, 61, 81, 82};
constexpr std::array dnsmasq_name_options{12, 15, 17, 18, 40, 64, 66, 67, 100, 101};
constexpr std::array dnsmasq_time_options{58, 59};

constexpr std::size_t longest_option = 255;
constexpr std::size_t longest_label = 63;
constexpr std::string_view text_prefix = "string:";

bool is_among(const auto& codes, std::int64_t code) {
  return std::ranges::count(codes, code) > 0;
}

std::vector<std::string> option_words(const std::string& content) {
  return split_words(content, ", \t\r\n");
}

bool is_number_list(const std::string& content) {
  return content.find_first_not_of("0123456789+-, \t\r\n") == std::string::npos &&
         content.find_first_of("0123456789") != std::string::npos;
}

std::int64_t require_integer(std::string_view word, std::int64_t least, std::int64_t most) {
  word.remove_prefix(word.starts_with('+') ? 1 : 0);
  std::int64_t out = 0;
  const auto [rest, error] = std::from_chars(word.begin(), word.end(), out);
  if (error != std::errc() || rest != word.end() || out < least || out > most)
    throw failure{fmt::format("expected a number from {} to {}", least, most)};
  return out;
}

std::string big_endian_bytes(std::int64_t amount, unsigned size) {
  std::string out;
  while (size-- > 0)
    out.push_back(static_cast<char>(static_cast<std::uint64_t>(amount) >> (8 * size)));
  return out;
}

std::uint32_t big_endian_number(std::string_view bytes) {
  std::uint32_t out = 0;
  for (const char c : bytes)
    out = out << 8U | static_cast<unsigned char>(c);
  return out;
}

std::string encode_integer(const std::vector<std::string>& words, unsigned size, std::int64_t least = 0) {
  const auto most = (std::int64_t{1} << (8 * size)) - 1;
  return big_endian_bytes(require_integer(words.size() == 1 ? words[0] : "", least, most), size);
}

std::string encode_addresses(const std::vector<std::string>& words) {
  std::string out;
  for (const auto& word : words)
    out += big_endian_bytes(require_ipv4(word), 4);
  return out;
}

/// RFC 3442.
std::string encode_routes(const std::vector<std::string>& words) {
  std::string out;
  for (std::size_t at = 0; at < words.size(); at += 2) {
    const auto network = net::parse_cidr(words[at]);
    if (!network || at + 1 == words.size())
      throw failure{"expected pairs of NETWORK/LENGTH,ROUTER"};
    out.push_back(static_cast<char>(network->length));
    out.append(encode_addresses({network->address}), 0, (static_cast<std::size_t>(network->length) + 7) / 8);
    out += encode_addresses({words[at + 1]});
  }
  return out;
}

void require_label(std::string_view label) {
  if (label.size() > longest_label || !net::is_host_name(label) || label.find('.') != std::string_view::npos)
    throw failure{"expected domain names"};
}

/// RFC 3397, without compression.
std::string encode_domains(const std::vector<std::string>& words) {
  std::string out;
  for (const auto& word : words) {
    for (const auto& label : split_words(word, ".")) {
      require_label(label);
      out.append(1, static_cast<char>(label.size())).append(label);
    }
    out.push_back('\0');
  }
  return out;
}

std::string encode_option(std::int64_t code, const std::string& content) {
  const auto words = option_words(content);
  const bool numbers = is_number_list(content);
  if (is_among(text_options, code) || (code == user_class_option && !numbers))
    return content;
  if (is_among(address_options, code))
    return encode_addresses(words);
  if (is_among(two_byte_options, code) || (code == architecture_option && words.size() == 1))
    return encode_integer(words, 2);
  if (is_among(four_byte_options, code))
    return encode_integer(words, 4, code == time_offset_option ? INT32_MIN : 0);
  if (content.starts_with(text_prefix) && !is_among(one_byte_options, code) && code != architecture_option)
    return content.substr(text_prefix.size());
  if (is_among(later_four_byte_options, code) && words.size() == 1)
    return encode_integer(words, 4);
  if (numbers)
    return parse_decimal_bytes(content);
  if (is_among(later_text_options, code))
    return content;
  switch (code) {
  case search_list_option:
    return encode_domains(words);
  case routes_option:
    return encode_routes(words);
  case tftp_servers_option:
    return encode_addresses(words);
  default:
    throw failure{is_among(one_byte_options, code)
                      ? "expected a number from 0 to 255"
                      : "expected decimal bytes such as 1,2,255, or string:TEXT"};
  }
}

/// Reads the name at `at`, and moves `at` past it. Each label of the result ends with a dot.
std::string read_domain(std::string_view bytes, std::size_t& at) {
  constexpr std::uint32_t pointer_mark = 0xc0;
  const auto take = [&bytes, &at](std::size_t count) {
    if (at + count > bytes.size())
      throw failure{"expected domain names, as text or in the encoding of RFC 3397"};
    return bytes.substr(std::exchange(at, at + count), count);
  };
  const auto start = at;
  std::string out;
  while (const auto length = big_endian_number(take(1))) {
    if (length >= pointer_mark) {
      std::size_t target = (length - pointer_mark) << 8U | big_endian_number(take(1));
      // Only earlier names are passed on, so pointers cannot form a loop.
      return out + read_domain(bytes.substr(0, start), target);
    }
    const auto label = take(length);
    require_label(label);
    out.append(label).push_back('.');
  }
  return out;
}

/// dnsmasq encodes the names again, with its own compression.
std::string print_domains(std::string_view bytes) {
  std::vector<std::string> names;
  std::size_t size = 0;
  for (std::size_t at = 0; at < bytes.size();) {
    const auto name = read_domain(bytes, at);
    size += name.size() + 1;
    names.push_back(name.empty() ? "." : name);
  }
  if (size > longest_option)
    throw failure{"the names are longer than 255 bytes"};
  return fmt::format("{}", fmt::join(names, ","));
}

dnsmasq_option print_addresses(std::string_view bytes) {
  if (bytes.size() % 4 != 0)
    throw failure{"expected IPv4 addresses"};
  dnsmasq_option out;
  for (std::size_t at = 0; at < bytes.size(); at += 4) {
    const auto address = big_endian_number(bytes.substr(at, 4));
    out.value.append(at == 0 ? "" : ",").append(dotted(address));
    if (address == 0)
      out.remark = "0.0.0.0 is sent as the DHCP server's address; write that address, or remove the option";
  }
  return out;
}

std::string quoted_option(std::string_view content) {
  if (content == "s" || content == "i") // dnsmasq takes these for the size of a number, even in quotes
    throw failure{"dnsmasq cannot send this letter alone"};
  std::string out = "\"";
  for (const char c : content) {
    if (c < ' ' || c > '~')
      throw failure{"expected printable ASCII"};
    out.append(c == '"' || c == '\\' ? "\\" : "").push_back(c);
  }
  return out + '"';
}

std::string print_bytes(std::string_view bytes) {
  const std::vector<unsigned char> octets(bytes.begin(), bytes.end());
  // Without a colon, dnsmasq reads a decimal number.
  return octets.size() == 1 ? fmt::format("{:d}b", octets[0]) : fmt::format("{:02x}", fmt::join(octets, ":"));
}

} // namespace

std::string parse_decimal_bytes(const std::string& content) {
  std::string out;
  for (const auto& word : option_words(content))
    out.push_back(static_cast<char>(require_integer(word, 0, UINT8_MAX)));
  return out;
}

dnsmasq_option convert_option(std::int64_t code, const std::string& content) {
  if (code < 1 || code > 254 || is_among(protocol_options, code))
    throw failure{"this code cannot be set"};
  if (content.find("{{") != std::string::npos)
    throw failure{"templates are not supported"};
  const auto bytes = encode_option(code, content);
  if (bytes.empty())
    throw failure{"the value is empty"};
  if (bytes.size() >
      longest_option) // also keeps the line below 1024 bytes, after which dnsmasq would begin a new one
    throw failure{"the value is longer than 255 bytes"};
  if (is_among(address_options, code) || code == tftp_servers_option)
    return print_addresses(bytes);
  if (is_among(dnsmasq_name_options, code))
    return {quoted_option(bytes), {}};
  if (is_among(dnsmasq_time_options, code))
    return {std::to_string(std::min<std::uint32_t>(big_endian_number(bytes), INT32_MAX)), {}};
  if (code == search_list_option)
    return {print_domains(bytes), {}};
  if (code == user_class_option && is_number_list(content))
    return {print_bytes(bytes), "the numbers are sent as bytes, not as text; write the class as text"};
  return {print_bytes(bytes), {}};
}

} // namespace holdfast::cli
