// Names that an administrator has added to the generated API certificate: that of the cluster, or else those of the nodes.
//
//   _cluster  certificate-names  {"Names": [...]}
//
// Pure; any thread.
#pragma once

#include "store/cluster_records.hpp"
#include "store/ha_state.hpp"
#include "util/ip_text.hpp"
#include "util/json_fields.hpp"

#include <algorithm>

namespace holdfast::msg {

inline constexpr std::string_view certificate_names_key = "certificate-names";
inline constexpr std::size_t max_certificate_names = 32;

struct certificate_names_record {
  std::vector<std::string> names;

  static void fields(auto& self, auto&& map) { map("Names", self.names); }
};

[[nodiscard]] inline std::vector<std::string> read_certificate_names(const object_view& view) {
  const auto stored = view.get(cluster_prefix, certificate_names_key);
  const auto record = stored ? json::decode<certificate_names_record>(stored->json) : std::nullopt;
  return record ? record->names : std::vector<std::string>();
}

/// The host of an ApiUrl, without brackets.
[[nodiscard]] inline std::string host_of_api_url(std::string_view url) {
  constexpr std::string_view scheme = "https://";
  url.remove_prefix(url.starts_with(scheme) ? scheme.size() : 0);
  const auto parsed = net::parse_host_port(url.substr(0, url.find('/')), 1);
  return parsed ? parsed->address : std::string();
}

/// Where clients are told to reach this node and its cluster, so its certificates must name them. Some may be empty.
[[nodiscard]] inline std::vector<std::string> published_names(const object_view& view,
                                                              const ha_state& state) {
  auto out = read_certificate_names(view);
  out.push_back(host_of_api_url(state.api_url));
  out.emplace_back(net::without_prefix(state.virt_addr));
  for (const auto& address : state.extra_virt_addrs)
    out.emplace_back(net::without_prefix(address));
  return out;
}

/// The canonical spelling of a DNS name (RFC 1123 §2.1) or an IP address. Nothing for other text.
[[nodiscard]] inline std::optional<std::string> parse_certificate_name(std::string_view text) {
  if (net::is_ip(text))
    return net::canonical_address(text);
  const auto parsed = net::parse_host_port(std::string(text) + ":1");
  if (!parsed || !net::is_host_name(text))
    return std::nullopt;
  constexpr std::size_t longest_label = 63;
  const std::string_view name = parsed->address;
  for (std::size_t at = 0; at <= name.size();) {
    const auto label = name.substr(at, name.find('.', at) - at);
    if (label.empty() || label.size() > longest_label || label.starts_with('-') || label.ends_with('-'))
      return std::nullopt;
    at += label.size() + 1;
  }
  return parsed->address;
}

} // namespace holdfast::msg
