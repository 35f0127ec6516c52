// What a member concludes from the hosts of its --ha-peers, and when its cluster may not serve. Pure; any thread.
#pragma once

#include "actors/cluster/formation/formation_rules.hpp"

namespace holdfast::cluster {

/// The refusal of a query that does not prove the secret. Release 0.5.0 sends the same text.
inline constexpr std::string_view other_secret_text =
    "that host has another shared secret, or none: give all peers the "
    "same RS_HA_SECRET or RS_HA_SECRET_FILE";

/// The member that an entry of --ha-peers names, or null. One that joined by command may be known by an IP address of the entry.
[[nodiscard]] const msg::member_record* find_listed_member(const resolved_peer& peer,
                                                           const msg::cluster_facts& records);

/// What the cluster itself knows of a listed host.
enum class peer_standing : std::uint8_t { no_member, unlinked, linked };

struct peer_problem {
  enum class kind : std::uint8_t { none, not_member, second_cluster, settings_differ };
  kind what = kind::none;
  std::string reason{};
  std::string advice{};
};

/// `own` is the status of this member. A member that is only down has no problem here, because it has findings of its own.
[[nodiscard]] peer_problem judge_peer(const msg::peer_status& own, const polled_peer& other,
                                      peer_standing standing);

/// The ID of the cluster that `ha recover` has made from the one of `own` and that this peer belongs to, or an empty string.
/// `before` is the previous result, which stands until the peer shows that it has left that cluster.
[[nodiscard]] std::string successor_at(const msg::peer_status& own, const polled_peer& other,
                                       std::string before);

} // namespace holdfast::cluster
