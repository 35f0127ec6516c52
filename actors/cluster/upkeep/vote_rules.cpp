#include "actors/cluster/upkeep/vote_rules.hpp"

#include <algorithm>

namespace holdfast::cluster {

namespace {

/// An upload counts its holders just before its name is committed; by then those names are in the log.
constexpr auto votes_settle = std::chrono::seconds(1);

} // namespace

void vote_floor::look(const std::string& change, std::uint64_t last_index, instant now) {
  if (change != change_) {
    change_ = change;
    since_ = now;
    floor_.reset();
  }
  if (!floor_ && now - since_ >= votes_settle)
    floor_ = last_index;
}

std::string vote_change_defect(const std::vector<member_holding>& members,
                               std::optional<std::uint64_t> floor) {
  const auto votes = [](const member_holding& member) { return member.votes; };
  const auto voters = std::count_if(members.begin(), members.end(), votes);
  if (voters <= 1)
    return {};
  if (!floor)
    return "the voting members changed, or this node became active, less than a second ago";
  const auto whole = std::count_if(members.begin(), members.end(), [&](const member_holding& member) {
    return member.votes && member.handled >= *floor;
  });
  const auto needed = voters / 2 + 1;
  if (whole >= needed)
    return {};
  return std::to_string(whole) + " of " + std::to_string(voters) + " voting members hold all files, and " +
         std::to_string(needed) + " must, or some could be lost with the change";
}

} // namespace holdfast::cluster
