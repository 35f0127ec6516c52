// How the cluster stands as a whole: what the head of each screen says, and the exit code of `holdfast status`. Pure.
#pragma once

#include "store/duty_types.hpp"
#include "tools/console/model.hpp"

namespace holdfast::cli::console {

struct verdict {
  std::int64_t members = 0;
  std::int64_t answering = 0;
  std::int64_t without_api = 0;   ///< members that are up, according to others, but do not respond to this client
  std::int64_t faulty = 0;        ///< members that have lost a duty
  std::int64_t may_fail = 0;      ///< voters that can be lost before writes stop
  const member* active = nullptr; ///< points into the model; null: none is known to be
  std::string stands;             ///< why nothing is written; empty: writes go on
  /// Those that stand, in the order of standing_findings().
  std::vector<line_ptr> findings;
  std::int64_t needing_attention = 0; ///< findings that are more than notes

  /// 0 well, 1 something needs attention, 2 nothing is written.
  [[nodiscard]] int exit_code() const {
    return !stands.empty() ? 2 : needing_attention > 0 || faulty > 0 || answering < members ? 1 : 0;
  }
};

[[nodiscard]] verdict judge(const model& seen);

/// "active" or "passive" for a node of a pair that responds to the relay, but whose stream cannot be relayed. Otherwise empty.
[[nodiscard]] const std::string& reported_role(const member& one);
/// Whether a member whose release provides no stream here is up, according to another member.
[[nodiscard]] bool is_up_without_console(const model& seen, const member& one);

/// Whether a member responds, but takes the token that the relay accepts for expired.
[[nodiscard]] bool refuses_token(const model& seen, const member& one);

/// The line with the Faults and LostDuties of a member: its own, or else that of a member which hears it. Null: none is current.
[[nodiscard]] const line* faults_of(const model& seen, const member& one);
/// Whether a member does not answer because it cannot serve requests, according to its digest.
[[nodiscard]] bool is_up_without_api(const model& seen, const member& one);
/// Whether a member does not answer because the relay has a bad link to it, while another member hears it.
[[nodiscard]] bool is_up_out_of_reach(const model& seen, const member& one);
[[nodiscard]] msg::duty_set lost_duties(const line& faults);

/// 0 note, 1 warning, 2 error. A severity of a later version counts as a warning.
[[nodiscard]] int gravity(const line& finding);

/// Members that could take the active role now, as far as the stream tells.
[[nodiscard]] std::vector<const member*> successors(const model& seen);

} // namespace holdfast::cli::console
