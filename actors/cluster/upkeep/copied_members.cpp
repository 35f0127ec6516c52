#include "actors/cluster/upkeep/copied_members.hpp"

#include <algorithm>
#include <tuple>

namespace holdfast::cluster {

bool has_vote(std::optional<raft::role> role) {
  using enum raft::role;
  return role == leader || role == follower || role == pre_candidate || role == candidate;
}

bool votes_again(std::vector<voter_word> all, const std::string& self) {
  const auto majority = all.size() / 2 + 1;
  const auto copies = std::partition(all.begin(), all.end(), [](const voter_word& one) { return one.votes; });
  const auto voting = static_cast<std::size_t>(copies - all.begin());
  if (voting >= majority || !std::all_of(copies, all.end(), [](const voter_word& one) { return one.copied; }))
    return false;
  std::sort(copies, all.end(), [](const voter_word& a, const voter_word& b) {
    return std::tie(a.last_term, a.last_index, a.raft_id) > std::tie(b.last_term, b.last_index, b.raft_id);
  });
  const auto last = copies + static_cast<std::ptrdiff_t>(majority - voting);
  return std::any_of(copies, last, [&](const voter_word& one) { return one.raft_id == self; });
}

} // namespace holdfast::cluster
