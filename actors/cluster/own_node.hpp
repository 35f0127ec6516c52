// What the cluster asks the other actors of this node. Loop thread only.
#pragma once

#include "actors/cluster/known_facts.hpp"

#include <raft/config.hpp>

#include <chrono>

namespace holdfast::cluster {

class own_node {
public:
  /// Both are borrowed.
  own_node(const cluster_config& config, known_facts& known) : config_(config), known_(known) {}

  /// Empty when consensus does not answer.
  boost::asio::awaitable<msg::consensus_status> status();
  /// Like status(), but a leader without a lease first waits briefly for one. Late heartbeats must not fail a
  /// command that only the active member can run.
  boost::asio::awaitable<msg::consensus_status> status_for_command();
  /// Null when the store does not answer, or cannot prove that it is current. Updates known_facts::records().
  boost::asio::awaitable<msg::view_ptr> view(msg::consistency how,
                                             std::chrono::milliseconds limit = std::chrono::seconds(2));
  /// The records of `view`, which are parsed again only when they have changed. Valid until the next call of this object.
  [[nodiscard]] const msg::cluster_facts& records_of(const msg::object_view& view);
  boost::asio::awaitable<msg::write_result> write(msg::transaction tx);
  /// Moves the log to the newest format. From then on no older program can read it.
  boost::asio::awaitable<msg::write_result> open_gate();
  boost::asio::awaitable<msg::admin_result> change_members(raft::membership_change change);
  /// Does not take "unknown" for an answer while it can still be found out.
  boost::asio::awaitable<msg::admin_result> change_members_surely(raft::membership_change change);
  /// Ends the consensus group and waits until its next life has spoken. Empty, or what failed.
  boost::asio::awaitable<std::string> begin_life(group_plan plan);
  /// A restart that begin_life() asked for is still to come, even if that call has timed out.
  [[nodiscard]] bool is_restarting() const { return restarts_ > 0 && !known_.has_members(); }
  /// Counts the applied writes and membership changes.
  [[nodiscard]] std::uint64_t changes() const { return changes_; }

private:
  std::uint64_t changes_ = 0;
  std::uint64_t restarts_ = 0; ///< of the consensus group, by begin_life()
  msg::cluster_version parsed_version_;
  msg::cluster_facts parsed_;
  const cluster_config& config_;
  known_facts& known_;
};

} // namespace holdfast::cluster
