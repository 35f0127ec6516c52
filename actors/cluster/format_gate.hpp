// The end of an upgrade: the cluster's log moves to the newest format that all members read. Until then every
// member may go back to the earlier version; from then on none can, so only an operator decides it. Loop thread
// only.
// Requirements: VER-05.
#pragma once

#include "actors/cluster/commands/command_runner.hpp"

namespace holdfast::cluster {

class format_gate : cluster_part {
public:
  format_gate(const cluster_tools& with, command_runner& runner) : cluster_part(with), runner_(runner) {}

  /// On the active, also when another member was asked.
  answer_t finish(msg::finish_upgrade call);
  /// What note_upgrade() keeps is not true any more, and this node is the active one.
  [[nodiscard]] bool is_due() const;
  /// Keeps since when all members could move on, for those who forget to finish.
  boost::asio::awaitable<void> note_upgrade();

  /// Writes the cluster's record again, with `change` made to what stands there now.
  boost::asio::awaitable<msg::write_result> change_global(std::function<void(msg::global_record&)> change,
                                                          std::string principal);

private:
  [[nodiscard]] bool all_upgraded() const;

  command_runner& runner_;
  bool noting_ = false;
};

} // namespace holdfast::cluster
