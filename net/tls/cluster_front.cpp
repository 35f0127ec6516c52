#include "net/tls/cluster_front.hpp"

#include "util/ip_text.hpp"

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
  const bool cluster = front.load_balanced || same_ip(without_mapping(local_ip), front.virtual_ip);
  return cluster ? api_identity::of_cluster : api_identity::own;
}

} // namespace holdfast::net
