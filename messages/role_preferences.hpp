// Which members the operator prefers for the active role, and which cannot be counted on for files.
// The cluster actor sends them to consensus.
#pragma once

#include "messages/consensus.hpp"

#include <map>

namespace holdfast::msg {

inline constexpr std::uint64_t default_priority = 100;
inline constexpr std::uint64_t max_priority = 255;

struct role_preferences {
  std::map<raft::node_id, std::uint64_t> priorities; ///< higher is preferred
  bool failback = false;
  std::vector<raft::node_id> without_files{}; ///< they lack a file that has had time to spread
  bool operator==(const role_preferences&) const = default;

  [[nodiscard]] std::uint64_t priority_of(raft::node_id member) const {
    const auto found = priorities.find(member);
    return found == priorities.end() ? default_priority : found->second;
  }
};

} // namespace holdfast::msg

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::role_preferences)

namespace holdfast::msg {

using prefer_atom = caf::atom_constant<caf::atom("prefer")>;
using preference_sink_actor = caf::typed_actor<caf::reacts_to<prefer_atom, role_preferences>>;

} // namespace holdfast::msg
