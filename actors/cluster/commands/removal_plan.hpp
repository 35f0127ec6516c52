// The steps that remove a member or a standby. The configuration entry is the saved intent: a leader that finds the record
// of a removed member completes the removal. Pure.
// Requirements: REM-01, REM-02, REM-03, REM-04, REM-05, REM-06, REM-07, REM-08, REM-09, TOK-04.
#pragma once

#include "actors/cluster/commands/cluster_view.hpp"
#include "messages/cluster_calls.hpp"
#include "store/redundancy.hpp"

namespace holdfast::cluster {

/// The value of trust_record::why after that node's removal.
[[nodiscard]] std::string removal_mark(const std::string& consensus_id);
/// Deletes a node's records, and revokes the roots and the token that it knows.
[[nodiscard]] msg::transaction revoke_node(const cluster_view& now, const std::string& consensus_id,
                                           std::string principal);

/// By ConsensusID or address; null if there is none.
[[nodiscard]] const msg::member_record* find_member_to_remove(const msg::cluster_facts& records,
                                                              const std::string& who);

struct removal_target {
  msg::member_record record;
  std::vector<msg::obstacle> obstacles{}; ///< as of the last view in which it was a member
};
[[nodiscard]] command_step plan_member_removal(const cluster_view& now, const msg::remove_member& call,
                                               const removal_target& target);
/// For a name that is no member's.
[[nodiscard]] command_step plan_standby_removal(const cluster_view& now, const msg::remove_member& call);

} // namespace holdfast::cluster
