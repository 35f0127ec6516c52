// The decisions of a host that forms a cluster with the hosts of --ha-peers. Pure; any thread.
//
// At most one cluster exists among the peers, for these reasons:
//
// - A host founds one only if every peer has responded, with the same settings, and none belongs to a cluster or pair.
// - It first announces that it is founding, and asks only then. Of two such hosts, at least one sees the other's announcement
//   or membership, and yields.
// - It asks twice and requires equal responses. A cluster that moves between hosts while they are asked in turn would
//   otherwise go unseen.
#pragma once

#include "messages/cluster_replies.hpp"
#include "nodefiles/host_facts.hpp"
#include "util/ip_text.hpp"
#include "util/result.hpp"

namespace holdfast::cluster {

/// The values of msg::peer_status::stage. Any other value, as of a later release, prevents founding.
namespace peer_stage {
inline constexpr std::string_view starting = "starting"; ///< it has not read its store yet
inline constexpr std::string_view empty = "empty";
inline constexpr std::string_view has_data = "standalone";
inline constexpr std::string_view paired = "paired";
inline constexpr std::string_view joining = "joining";
inline constexpr std::string_view member = "member";
inline constexpr std::string_view removed = "removed";
} // namespace peer_stage

struct resolved_peer {
  net::ip_endpoint entry; ///< the host and API port, as listed
  std::vector<std::string> ips;
};

/// This host's own options. All but `api_port` may be empty.
struct own_address_options {
  std::string bind_ip{};
  std::string advertise{}; ///< HOST[:PORT]
  std::uint16_t api_port = 0;
  std::string cluster_ip{};
};

struct own_entry {
  std::string peer; ///< "host:port"; empty for a host that is not listed, which joins but never founds
  std::string bind_ip;
  std::string advertise;
};

/// Finds this host among the peers.
[[nodiscard]] msg::result<own_entry> find_own_entry(const std::vector<resolved_peer>& peers,
                                                    const own_address_options& own, const host_facts& host);

/// Equal on two hosts if they would found the same cluster from the same peers.
[[nodiscard]] std::string formation_digest(std::vector<net::ip_endpoint> peers, const msg::ha_state& state);

struct polled_peer {
  std::string peer;                       ///< "host:port"
  msg::result<msg::peer_status> response; ///< a failure also if it could not be authenticated
};

/// How the cluster of `member` differs from the one that --ha-id and --ha-address name, as in "is named a, not b". Empty if it
/// does not, or if `member` does not say. `name` may be empty.
[[nodiscard]] std::string cluster_difference(const std::string& name, const std::string& address,
                                             const msg::peer_status& member);
/// Why a host with the status `own` may not join the cluster of `member`. Empty if it may.
[[nodiscard]] std::string obstacle_to_joining(const msg::peer_status& own, const msg::peer_status& member);
/// The name that `member` has for itself, if that shows that the entry `peer` has led to another host. Otherwise empty.
[[nodiscard]] std::string other_name_of(const std::string& peer, const msg::peer_status& member);

struct formation_step {
  enum class action : std::uint8_t { wait, join, found };
  action what = action::wait;
  std::string detail;       ///< wait: the cause and a remedy; join: the API URL of the active member
  std::string cluster_id{}; ///< of the cluster to join
};

/// `others` has a row for every peer but this host. `own.cluster_name` is its --ha-id.
[[nodiscard]] formation_step plan_formation(const msg::peer_status& own,
                                            const std::vector<polled_peer>& others);

/// Whether every peer responded to both polls, and none changed or restarted in between.
[[nodiscard]] bool are_polls_equal(const std::vector<polled_peer>& first,
                                   const std::vector<polled_peer>& second);

/// Whether the host that responds at a member's URL shows that this member has lost its data. `ips` are those of the
/// name that the host would join with.
[[nodiscard]] bool shows_wiped_member(const msg::peer_status& response, const std::vector<std::string>& ips,
                                      const msg::member_record& member);

} // namespace holdfast::cluster
