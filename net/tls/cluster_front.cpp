#include "net/tls/cluster_front.hpp"

#include "util/ip_text.hpp"

#include <algorithm>

namespace holdfast::net {

namespace {

/// A socket that listens on "::" calls 10.0.0.9 "::ffff:10.0.0.9".
std::string_view without_mapping(std::string_view ip) {
  constexpr std::string_view mapped = "::ffff:";
  const bool is_mapped = ip.starts_with(mapped) && ip.find('.') != std::string_view::npos;
  return is_mapped ? ip.substr(mapped.size()) : ip;
}

} // namespace

std::optional<api_identity> asked_identity(std::string_view server_name) {
  if (server_name == cluster_server_name)
    return api_identity::to_members;
  if (server_name == node_server_name)
    return api_identity::own;
  return std::nullopt;
}

api_identity choose_identity(std::string_view local_ip, std::string_view server_name,
                             const cluster_front& front) {
  if (const auto asked = asked_identity(server_name))
    return *asked;
  const auto arrived_at = [local_ip](const std::string& ip) {
    return same_ip(without_mapping(local_ip), ip);
  };
  const bool cluster =
      front.load_balanced || arrived_at(front.virtual_ip) || std::ranges::any_of(front.extra_ips, arrived_at);
  return cluster ? api_identity::of_cluster : api_identity::own;
}

} // namespace holdfast::net
