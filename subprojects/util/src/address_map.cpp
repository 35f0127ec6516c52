#include "util/address_map.hpp"

#include "util/ip_text.hpp"

#include <optional>

namespace holdfast::net {

namespace {

constexpr std::size_t max_address_rules = 64;

struct rule_side {
  std::string ip;
  std::optional<unsigned> prefix{};
  std::uint16_t port = 0;

  [[nodiscard]] bool is_network() const {
    return prefix && with_network({ip, *prefix}, same_family(ip, "::") ? "::" : "0.0.0.0") == ip;
  }
  [[nodiscard]] bool contains(const rule_side& other) const {
    if (is_network())
      return same_network(ip + "/" + std::to_string(*prefix), other.ip + "/0");
    return ip == other.ip && (port == 0 || other.port == 0 || port == other.port);
  }
  [[nodiscard]] bool overlaps(const rule_side& other) const {
    return contains(other) || other.contains(*this);
  }
};

struct address_rule {
  rule_side from;
  rule_side to;
};

std::optional<rule_side> parse_side(std::string_view text) {
  if (const auto cidr = parse_cidr(text))
    return rule_side{cidr->address, cidr->length};
  if (const auto endpoint = parse_endpoint(text))
    return rule_side{endpoint->address, std::nullopt, endpoint->port};
  return is_ip(text) ? std::optional(rule_side{canonical_address(text)}) : std::nullopt;
}

std::optional<address_rule> parse_rule(std::string_view text) {
  const auto equals = text.find('=');
  const auto from = parse_side(text.substr(0, equals));
  const auto to = equals == text.npos ? std::nullopt : parse_side(text.substr(equals + 1));
  if (!from || !to)
    return std::nullopt;
  if (from->is_network() &&
      (!to->is_network() || from->prefix != to->prefix || !same_family(from->ip, to->ip)))
    return std::nullopt;
  return address_rule{*from, *to};
}

} // namespace

std::string check_address_rules(const address_rules& rules) {
  if (rules.size() > max_address_rules)
    return "at most " + std::to_string(max_address_rules) + " rules are allowed: map whole networks";
  std::vector<address_rule> parsed;
  for (const auto& text : rules) {
    const auto rule = parse_rule(text);
    if (!rule)
      return "'" + text +
             "' is not OLD=NEW with two IP addresses, or two networks of one size such as "
             "10.0.0.0/24=10.1.0.0/24";
    for (std::size_t i = 0; i < parsed.size(); ++i) {
      const auto& other = parsed[i];
      if (rule->from.overlaps(other.from) || rule->from.overlaps(other.to) || rule->to.overlaps(other.from))
        return "'" + text + "' overlaps '" + rules[i] +
               "': name each old address once, and swap addresses through an unused one";
    }
    parsed.push_back(*rule);
  }
  return {};
}

std::string map_address(const address_rules& rules, std::string_view address) {
  if (rules.empty())
    return std::string(address);
  if (const auto url = parse_https_url(address))
    return https_url(map_address(rules, url->address), url->port);
  const auto plain = address.substr(0, address.find('@'));
  auto value = parse_side(plain);
  bool matched = false;
  for (const auto& text : rules) {
    const auto rule = parse_rule(text);
    if (!value || !rule || !rule->from.contains(*value))
      continue;
    matched = true;
    if (rule->from.is_network()) {
      value->ip = with_network({rule->to.ip, *rule->to.prefix}, value->ip);
      continue;
    }
    value->ip = rule->to.ip;
    if (value->prefix && rule->to.prefix)
      value->prefix = rule->to.prefix;
    if (value->port != 0 && rule->to.port != 0)
      value->port = rule->to.port;
  }
  if (!matched)
    return std::string(address);
  if (value->port != 0)
    return to_string(ip_endpoint{value->ip, value->port});
  return value->ip + (value->prefix ? "/" + std::to_string(*value->prefix) : "") +
         std::string(address.substr(plain.size()));
}

address_rules reversed(address_rules rules) {
  for (auto& rule : rules)
    rule = rule.substr(rule.find('=') + 1) + "=" + rule.substr(0, rule.find('='));
  return rules;
}

} // namespace holdfast::net
