// Writes the record of each change of the active member, and copies the records into this member's journal. Loop thread only.
#pragma once

#include "actors/cluster/cluster_part.hpp"
#include "actors/runtime/clock.hpp"
#include "net/log_limiter.hpp"
#include "store/active_change.hpp"

namespace holdfast::cluster {

class change_history : cluster_part {
public:
  explicit change_history(const cluster_tools& with) : cluster_part(with) {}

  /// After known_facts::role has changed.
  void note_role();
  /// `view` is what this member has applied.
  boost::asio::awaitable<void> look(msg::view_ptr view);

private:
  /// The present activation, as this member observed it.
  struct activation {
    raft::node_id member;
    raft::term_t term;
    msg::role_loss previous;
    runtime::clock::time_point at;
    bool logged = false;
    bool recorded = false;
  };

  [[nodiscard]] msg::active_change change_of(const activation& seen) const;
  [[nodiscard]] bool needs_record(const activation& seen) const;
  void copy_records();
  void log_without_record();
  void log_interruption(const msg::role_loss& loss);

  std::optional<activation> present_;
  bool follows_ = false; ///< another member is active
  std::vector<msg::stored_change> stored_;
  msg::revision read_at_{};                         ///< of stored_
  std::pair<std::uint64_t, std::int64_t> copied_{}; ///< term and time of the last record that the journal got
  std::map<raft::node_id, std::pair<std::string, std::string>>
      names_; ///< ConsensusID and name; they outlast a removal
  net::log_limiter interruption_lines_{std::chrono::seconds(1)};
};

} // namespace holdfast::cluster
