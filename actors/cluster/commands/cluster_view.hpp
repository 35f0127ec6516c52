// What a command decides from, and what it can decide. Pure.
#pragma once

#include "messages/actors.hpp"
#include "messages/cluster_replies.hpp"
#include "messages/links.hpp"

#include <set>

namespace holdfast::cluster {

/// Read anew for each step of a command, and never changed.
struct cluster_view {
  std::string name; ///< of this node
  msg::ha_state_ptr state;
  msg::consensus_status status;
  msg::members_info members;
  msg::view_ptr store; ///< never null while is_active()
  msg::cluster_facts records;
  std::set<std::string> linked; ///< raft ids of the members with a link to this one
  std::uint64_t now_ms = 0;     ///< since the Unix epoch

  [[nodiscard]] bool is_active() const { return store != nullptr && status.holds_activation(); }
  /// Consensus refuses a further change meanwhile.
  [[nodiscard]] bool members_are_changing() const {
    return members.joint || members.index > status.commit_index;
  }
};

namespace step {
/// The active member must run the command.
struct relay {};
/// Plan again soon. `refusal` is the response once the command has had its turn for `limit`.
struct wait {
  msg::cluster_answer refusal;
  std::chrono::milliseconds limit;
};
/// Without a `response`, the command is planned again afterwards. So it is if a precondition fails.
struct commit {
  msg::transaction tx;
  std::optional<msg::cluster_answer> response{};
};
/// The caller continues, with the turn.
struct proceed {};
} // namespace step

/// An answer ends the command. It is planned again after a membership change.
using command_step = std::variant<msg::cluster_answer, step::relay, step::wait, step::commit,
                                  raft::membership_change, step::proceed>;

[[nodiscard]] inline msg::cluster_answer refused(msg::outcome status, std::string message) {
  return msg::cluster_answer::refused(status, std::move(message));
}
[[nodiscard]] inline msg::cluster_answer refused(msg::outcome status, std::vector<std::string> messages) {
  return {status, std::move(messages)};
}

} // namespace holdfast::cluster
