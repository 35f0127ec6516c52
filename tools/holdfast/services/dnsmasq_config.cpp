#include "tools/holdfast/services/dnsmasq_config.hpp"

#include "tools/holdfast/client/json_access.hpp"
#include "util/values.hpp"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <charconv>

namespace holdfast::cli {

namespace {

// Option codes by type (RFC 2132 and later). Any other option is a list of decimal bytes.
constexpr std::array address_options{1,  3,  4,  5,  6,  7,  8,  9,  10, 11, 16, 21, 28, 32, 33, 41,
                                     42, 44, 45, 48, 49, 65, 68, 69, 70, 71, 72, 73, 74, 75, 76, 150};
constexpr std::array text_options{12, 14, 15, 17, 18, 40, 47, 60, 64, 66, 67, 100, 101, 114, 209, 210, 252};
constexpr std::array two_byte_options{13, 22, 26};
constexpr std::array four_byte_options{2, 24, 35, 38, 58, 59, 108, 211};
constexpr std::array protocol_options{50, 51, 52, 53, 54, 55, 56, 57, 61, 81, 82};
constexpr std::array boot_options{66, 67};
constexpr int search_list_option = 119;
constexpr int routes_option = 121;

bool is_among(const auto& codes, std::int64_t code) {
  return std::ranges::count(codes, code) > 0;
}

std::string dotted(std::uint32_t address) {
  return fmt::format("{}.{}.{}.{}", address >> 24U, address >> 16U & 255U, address >> 8U & 255U,
                     address & 255U);
}

std::uint32_t require_ipv4(std::string_view word) {
  const auto address = parse_ipv4(word);
  if (!address)
    throw failure{"expected an IPv4 address"};
  return *address;
}

std::int64_t require_integer(std::string_view word, std::int64_t least, std::int64_t most) {
  std::int64_t out = 0;
  const auto [rest, error] = std::from_chars(word.begin(), word.end(), out);
  if (error != std::errc() || rest != word.end() || out < least || out > most)
    throw failure{fmt::format("expected a number from {} to {}", least, most)};
  return out;
}

std::string quoted_option(std::string_view content) {
  std::string out = "\"";
  for (const char c : content) {
    if (c < ' ' || c > '~')
      throw failure{"expected printable ASCII"};
    out.append(c == '"' || c == '\\' ? "\\" : "").push_back(c);
  }
  return out + '"';
}

std::string option_value(std::int64_t code, const std::string& content) {
  if (code < 1 || code > 254 || is_among(protocol_options, code))
    throw failure{"this code cannot be set"};
  if (content.find("{{") != std::string::npos)
    throw failure{"templates are not supported"};
  if (content.size() > 255) // also keeps the line below 1024 bytes, after which dnsmasq would begin a new one
    throw failure{"the value is longer than 255 bytes"};
  if (is_among(text_options, code))
    return quoted_option(content);
  if (is_among(two_byte_options, code))
    return fmt::format("{}s", require_integer(util::trim(content), 0, UINT16_MAX));
  if (is_among(four_byte_options, code))
    return fmt::format("{}i", require_integer(util::trim(content), code == 2 ? INT32_MIN : 0, INT32_MAX));
  auto words = split_words(content, ", ");
  const bool routes = code == routes_option && content.find('/') != std::string::npos;
  const bool bytes = !routes && !is_among(address_options, code) && code != search_list_option;
  for (auto& word : words) {
    const auto network = routes ? net::parse_cidr(word) : std::nullopt;
    if (network)
      word = fmt::format("{}/{}", dotted(require_ipv4(network->address)), network->length);
    else if (bytes)
      word = fmt::format(fmt::runtime(words.size() == 1 ? "{}b" : "{:02x}"),
                         require_integer(word, 0, UINT8_MAX));
    else if (code != search_list_option)
      word = dotted(require_ipv4(word));
    else if (!net::is_host_name(word))
      throw failure{"expected domain names"};
  }
  return fmt::format("{}", fmt::join(words, bytes ? ":" : ","));
}

std::uint64_t lease_seconds(const value& object, const char* field, std::uint64_t otherwise) {
  const auto seconds = number(object, field);
  return seconds == 0 ? otherwise : std::min<std::uint64_t>(seconds, INT32_MAX);
}

class dnsmasq_renderer {
public:
  config_set render(const value& subnets, const value& reservations, const std::vector<std::string>& listen) {
    // With `interface`, the server identifier would be this member's own address, and renewals would go to a dead host.
    for (const auto& address : listen)
      main_ += fmt::format("listen-address={}\n", dotted(require_ipv4(address)));
    for (const auto& one : subnets.GetArray())
      attempt("subnet " + text(one, "Name"), [&](const std::string& label) { add_subnet(one, label); });
    for (const auto& one : reservations.GetArray())
      attempt("reservation " + text(one, "Addr"),
              [&](const std::string& label) { add_reservation(one, label); });
    config_set out;
    out.files = {{"dnsmasq.conf", main_}, {"hosts", hosts_}, {"options", options_}};
    if (!left_out_.empty())
      out.warning = fmt::format("left out: {}", fmt::join(left_out_, "; "));
    if (listen.empty())
      out.defect = "there is no virtual IPv4 address: set `listen` below `dnsmasq` in the service file";
    return out;
  }

private:
  struct network {
    std::uint32_t address;
    std::uint32_t mask;
    const value* subnet;
  };

  void attempt(const std::string& label, const std::function<void(const std::string&)>& add) {
    try {
      add(label);
    } catch (const failure& error) {
      left_out_.push_back(fmt::format("{} ({})", label, error.what()));
    }
  }

  void add_options(const value& object, const std::string& tag, const std::string& label, bool boots) {
    if (const auto server = parse_ipv4(text(object, "NextServer")); boots && server && *server != 0)
      options_ += fmt::format("tag:{},option:server-ip-address,{}\n", tag, dotted(*server));
    for (const auto& option : json::array_at(object, "Options")) {
      const auto code = whole(option, "Code");
      if (!text(option, "Value").empty() && (boots || !is_among(boot_options, code)))
        attempt(fmt::format("option {} of {}", code, label), [&](const std::string&) {
          options_ += fmt::format("tag:{},{},{}\n", tag, code, option_value(code, text(option, "Value")));
        });
    }
  }

  void add_subnet(const value& subnet, const std::string& label) {
    const auto cidr = net::parse_cidr(text(subnet, "Subnet")).value_or(net::ip_prefix{});
    const auto inside = require_ipv4(cidr.address);
    const auto mask = static_cast<std::uint32_t>(~0ULL << (32 - cidr.length));
    networks_.push_back({inside & mask, mask, &subnet});
    if (!flag(subnet, "Enabled"))
      return;
    if (flag(subnet, "Proxy"))
      throw failure{"proxy DHCP is not supported"};
    const auto tag = fmt::format("subnet{:08x}", inside & mask);
    const auto range = flag(subnet, "OnlyReservations")
                           ? dotted(inside & mask) + ",static"
                           : fmt::format("{},{}", dotted(require_ipv4(text(subnet, "ActiveStart"))),
                                         dotted(require_ipv4(text(subnet, "ActiveEnd"))));
    main_ += fmt::format("dhcp-range=set:{},{},{},{}\n", tag, range, dotted(mask),
                         lease_seconds(subnet, "ActiveLeaseTime", 120));
    add_options(subnet, tag, label, !flag(subnet, "Unmanaged"));
  }

  void add_reservation(const value& reservation, const std::string& label) {
    const auto address = require_ipv4(text(reservation, "Addr"));
    const auto mac = canonical_mac(text(reservation, "Token"));
    const auto home = std::ranges::find_if(
        networks_, [address](const network& one) { return (address & one.mask) == one.address; });
    if (mac.empty() || home == networks_.end())
      throw failure{mac.empty() ? "its Token is not a MAC address" : "it is in no subnet"};
    const auto tag = fmt::format("host{:08x}", address);
    hosts_ += fmt::format(
        "{},set:{},{},{}\n", mac, tag, dotted(address),
        lease_seconds(reservation, "Duration", lease_seconds(*home->subnet, "ReservedLeaseTime", 7200)));
    add_options(reservation, tag, label, !flag(*home->subnet, "Unmanaged"));
  }

  std::string main_ = "port=0\nno-hosts\nno-resolv\ndhcp-authoritative\ndhcp-ignore-clid\ndhcp-no-"
                      "override\ndhcp-lease-max=65536\n";
  std::string hosts_;
  std::string options_ = "option:router\n"; ///< otherwise dnsmasq names itself
  std::vector<network> networks_;
  std::vector<std::string> left_out_;
};

} // namespace

std::optional<std::uint32_t> parse_ipv4(std::string_view address) {
  in_addr parsed{};
  if (address.find('\0') != std::string_view::npos ||
      ::inet_pton(AF_INET, std::string(address).c_str(), &parsed) != 1)
    return std::nullopt;
  return ntohl(parsed.s_addr);
}

std::string canonical_mac(std::string_view token) {
  auto digits = util::to_lower(util::trim(token));
  std::erase_if(digits, [](char c) { return c == ':' || c == '-' || c == '.'; });
  if (digits.size() != 12 || digits.find_first_not_of("0123456789abcdef") != std::string::npos)
    return {};
  for (std::size_t at = 10; at > 0; at -= 2)
    digits.insert(at, 1, ':');
  return digits;
}

config_set render_dnsmasq(const value& subnets, const value& reservations,
                          const std::vector<std::string>& listen) {
  if (!subnets.IsArray() || !reservations.IsArray())
    throw failure{"the server did not return lists of subnets and reservations"};
  return dnsmasq_renderer().render(subnets, reservations, listen);
}

} // namespace holdfast::cli
