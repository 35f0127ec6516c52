// Names that an administrator has added to the generated API certificate: that of the cluster, or else those of the nodes.
//
//   _cluster  certificate-names  {"Names": [...]}
//
// Pure; any thread.
#pragma once

#include "store/cluster_records.hpp"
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
