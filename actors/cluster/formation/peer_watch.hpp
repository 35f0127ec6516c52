// A member's side of --ha-peers: it keeps asking the listed hosts, and reports where they, or its own options, disagree with
// its cluster. Loop thread only.
//
// Two kinds of cluster may not serve clients:
//
// - A new one, until a majority of the listed hosts votes. Its writes would be on too few disks, and the hosts could found another
//   cluster without them. The founding sets global_record::awaits_peers and the active member clears it for good, so a cluster that
//   shrinks later is not affected.
// - One that `ha recover` has replaced on one of its members. Each member learns that from the recovered host and stores nothing,
//   so resetting that host, or removing it as a member, lets the former cluster serve again.
#pragma once

#include "actors/cluster/formation/peer_exchange.hpp"
#include "actors/cluster/formation/peer_rules.hpp"
#include "actors/runtime/clock.hpp"

namespace holdfast::cluster {

/// Why this member's cluster may neither serve clients nor hold its address. Empty if it may.
[[nodiscard]] std::string hold_of(const known_facts& known, const cluster_config& config);

class peer_watch : cluster_part {
public:
  /// `own_status` gives this node's status as it is now.
  peer_watch(const cluster_tools& with, peer_exchange& exchange,
             std::function<msg::peer_status()> own_status);

  /// Asks the peer at this position of the list, if that is due. Each has its own task, so that a silent one delays no other.
  boost::asio::awaitable<void> ask(std::size_t position);
  /// Renews the findings. True if it has ended the wait of a new cluster.
  boost::asio::awaitable<bool> look();

private:
  struct row {
    resolved_peer peer;
    std::optional<polled_peer> last{}; ///< nothing for this host itself
    runtime::clock::time_point asked{};
    std::string successor{}; ///< see successor_at()
    peer_problem problem{};
    runtime::clock::time_point since{}; ///< of that kind of problem
  };

  [[nodiscard]] peer_standing standing_of(const row& one) const;
  [[nodiscard]] bool has_majority() const;
  boost::asio::awaitable<bool> end_wait();
  void judge();
  void report(const char* event, peer_problem::kind what, peer_problem own = {}) const;

  peer_exchange& exchange_;
  std::function<msg::peer_status()> own_status_;
  std::vector<row> rows_;
};

} // namespace holdfast::cluster
