// The status of this node, in a cluster, in a pair or alone. serving::derive_status() computes it. `info`, the probes,
// the metrics, the health report and the service manager's status line only display it.
#pragma once

#include "store/view_slot.hpp"

#include <raft/output.hpp>

#include <cstdint>
#include <optional>
#include <string>

namespace holdfast::msg {

enum class node_role : std::uint8_t {
  standalone,
  active,  ///< of a cluster
  passive, ///< any other member of a cluster, observers included
  pair_active,
  pair_standby, ///< any other node of a pair, also one that is about to become active
  pair_empty,   ///< a standby before its first copy, whose data is not the pair's
  removed,      ///< its data and accounts are those of the day on which it was removed
  forming,      ///< it has no cluster that may serve, so what clients store now could be discarded
};

/// Each level includes the earlier ones.
enum class activity : std::uint8_t {
  none,
  holds_role,     ///< no other node is active, but a fault may keep this one from serving
  accepts_writes, ///< at its own address, which a node that awaits enrolment needs for its set-up
  serves_clients, ///< load balancers should send them here
};

enum class replication : std::uint8_t { connecting, syncing, in_sync };

struct node_status {
  node_role role = node_role::standalone;
  store_phase phase = store_phase::ready;
  std::optional<raft::role> raft_role{}; ///< nothing while consensus starts or does not respond
  activity level = activity::none;
  replication log = replication::connecting;
  std::string active_id{};       ///< as in the consensus_status that it was derived from; empty: none
  bool serves_requests = false;  ///< no fault keeps it from that
  bool awaits_enrolment = false; ///< its settings want it in a cluster that it has not joined

  [[nodiscard]] bool holds_role() const { return level >= activity::holds_role; }
  [[nodiscard]] bool accepts_writes() const { return level >= activity::accepts_writes; }
  [[nodiscard]] bool serves_clients() const { return level == activity::serves_clients; }
};

} // namespace holdfast::msg
