// Tells the room of files who the members are, asks it how much this node holds, and judges by what all members hold.
// Loop thread only.
// Requirements: PRE-06, STA-08.
#pragma once

#include "actors/cluster/member_links.hpp"
#include "actors/cluster/upkeep/vote_rules.hpp"

namespace holdfast::cluster {

class file_calls : cluster_part {
public:
  file_calls(const cluster_tools& with, const member_links& links) : cluster_part(with), links_(links) {}

  /// From the facts; nothing when it was told the same before.
  void tell();
  /// The actor has begun a new life: what it was told last, at once.
  void repeat();
  /// Asks up to where this node holds everything, of what is applied up to that index: known_facts::own_handled. While
  /// the room does not answer, that stands still.
  boost::asio::awaitable<std::uint64_t> handled(std::uint64_t applied);

  /// On the active, at every look and before a change of votes: notes what vote_floor asks for. `view` may be null.
  void watch(const msg::object_view* view, const msg::consensus_status& seen);
  /// Why the votes may not change now, for people; empty: they may.
  [[nodiscard]] std::string vote_defect() const;
  /// Index of the last entry that touched a name of content, as applied here; 0: there was none.
  boost::asio::awaitable<std::uint64_t> last_name();
  /// See vote_floor::index(); 0 if no content was ever named.
  [[nodiscard]] std::optional<std::uint64_t> vote_floor_index() const { return named_ == 0 ? 0 : floor_.index(); }
  /// On the leader: the members with their names. Only those that hold everything up to `named` have the files. For
  /// last_name(), what is named later is held by a majority before anybody hears of it.
  [[nodiscard]] std::vector<msg::replica> replicas(const msg::consensus_status& seen, std::uint64_t named) const;
  /// See role_preferences::without_files.
  [[nodiscard]] std::vector<raft::node_id> without_files() const;

private:
  [[nodiscard]] std::uint64_t handled_by(const std::string& raft_id) const;

  const member_links& links_;
  msg::files_setup_ptr told_;
  vote_floor floor_;
  std::uint64_t named_ = 0; ///< as last_name(), at the last look
  std::uint64_t spreading_ = 0; ///< `named_` at `spreading_since_`
  std::chrono::steady_clock::time_point spreading_since_;
  std::uint64_t spread_ = 0; ///< the value before that, which is old enough for every member to have reported on it
};

} // namespace holdfast::cluster
