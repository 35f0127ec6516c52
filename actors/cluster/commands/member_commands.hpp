// Commands that are a plan and nothing else, with what they log. Loop thread only.
// Requirements: C-18.
#pragma once

#include "actors/cluster/commands/command_runner.hpp"
#include "actors/cluster/hand_over.hpp"
#include "actors/cluster/upkeep/file_calls.hpp"

namespace holdfast::cluster {

class member_commands : cluster_part {
public:
  member_commands(const cluster_tools& with, command_runner& runner, hand_over& role, file_calls& held)
      : cluster_part(with), runner_(runner), role_(role), held_(held) {}

  answer_t remove(msg::remove_member call);
  /// Transfers the active role if this node has it, and then has this node removed.
  answer_t leave(msg::leave_cluster call);
  answer_t dissolve(msg::dissolve_cluster call);
  answer_t set_priorities(msg::manage_priorities call);
  /// `asker` is a ConsensusID.
  answer_t assign_backups(msg::take_backup_turn call, std::string asker);

private:
  command_runner& runner_;
  hand_over& role_;
  file_calls& held_;
};

} // namespace holdfast::cluster
