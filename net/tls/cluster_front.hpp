// Which certificate a connection to the API's port is shown. A cluster has one for the place where it is met as
// a whole, so that browsers and pinned scripts see no change when another member takes over. Each member has its
// own for everywhere else, and shows fellow members one that the cluster's root has signed. Pure; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace holdfast::net {

/// Name a member asks for (SNI, RFC 6066) when it wants to meet a fellow member and not the public API
/// certificate.
inline constexpr const char* cluster_server_name = "cluster.holdfast.internal";
/// Name a client asks for when it wants to see the node's own certificate, which it knows from the time before
/// the node was in a cluster.
inline constexpr const char* node_server_name = "node.holdfast.internal";

/// Where clients meet the cluster and not one of its members.
struct cluster_front {
  std::string virtual_ip;     ///< literal; empty: none
  bool load_balanced = false; ///< a balancer has it, and sends clients to any address of the members
  std::vector<std::string> extra_ips{};
  bool operator==(const cluster_front&) const = default;
};

enum class api_identity : std::uint8_t {
  own,        ///< of this node
  of_cluster, ///< the same on every member
  to_members, ///< signed by the cluster's root; whoever asks for it must show one too
};

/// What a client asks for by a name with a meaning; nothing for all other names.
[[nodiscard]] std::optional<api_identity> asked_identity(std::string_view server_name);
/// `local_ip`: the address of this host at which the connection arrived; an IPv4 one may be written as IPv6.
/// `server_name`: empty when the client sent none, or is not heard yet.
[[nodiscard]] api_identity choose_identity(std::string_view local_ip, std::string_view server_name,
                                           const cluster_front& front);

} // namespace holdfast::net
