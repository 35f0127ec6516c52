// Which members on copies of their disks vote again when no leader can give them their votes back: a cluster
// that was restored or moved as a whole. Pure.
// Requirements: C-27.
#pragma once

#include <raft/output.hpp>

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace holdfast::cluster {

/// What a voting member says of itself.
struct voter_word {
  std::string raft_id;
  bool votes = false;  ///< it gives votes and counts
  bool copied = false; ///< it does neither only since its disk is a copy
  std::uint64_t last_term = 0;
  std::uint64_t last_index = 0;
};

/// Whether a member in that role (raft::to_string) gives votes, one that finds nobody to elect it included.
[[nodiscard]] bool has_vote(std::optional<raft::role> role);

/// `all`: every voting member, also `self`. As many copies vote again as a majority lacks, those with the
/// most of the log first. Then nobody is elected without the votes of all of them, and so nobody who holds
/// less than another one: no entry that any member still has is lost. False while a member lost part of its
/// log for another reason: whether more is to be had is for people to find out.
[[nodiscard]] bool votes_again(std::vector<voter_word> all, const std::string& self);

} // namespace holdfast::cluster
