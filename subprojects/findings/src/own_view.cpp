// The cluster as one member sees it: its own health, and what that says of its links and of the others' digests.
#include "findings/findings_parts.hpp"

#include <algorithm>

namespace holdfast::findings {

namespace {

constexpr std::uint64_t silent_for_too_long_ms = 2000;

/// Empty when it is heard. A member that hangs keeps its link for a while: its digests stop, and the leader misses its answers.
std::string why_unheard(const value& health, const value& member) {
  const auto id = text(member, "ConsensusID");
  const auto own = text(health, "Name");
  std::string why = own + " has no link to it";
  for_each_in(health, "Links", [&](const value& row) {
    if (text(row, "ConsensusID") != id)
      return;
    const auto trouble = text(row, "Trouble");
    why = flag(row, "Up") ? std::string() : trouble.empty() ? why : why + " (" + trouble + ")";
  });
  bool silent = flag(member, "Silent");
  for_each_in(health, "Progress", [&](const value& row) {
    silent = silent || (text(row, "ConsensusID") == id && number(row, "SilentMs") > silent_for_too_long_ms);
  });
  return why.empty() && silent ? own + " receives no messages from it" : why;
}

examined_member known_of(const value& row, const value& health) {
  examined_member out;
  out.id = text(row, "ConsensusID");
  out.name = text(row, "Name");
  out.address = text(row, "ApiUrl");
  out.observer = flag(row, "Observer");
  out.second_hand = true;
  out.error = why_unheard(health, row);
  auto& alloc = out.health.GetAllocator();
  out.health.SetObject();
  out.health.AddMember("Role", rapidjson::StringRef(flag(row, "Votes") ? "follower" : "learner"), alloc);
  out.health.AddMember("Version", value{text(row, "Version").c_str(), alloc}, alloc);
  return out;
}

} // namespace

std::vector<examined_member> seen_from(rapidjson::Document health, rapidjson::Document standby) {
  std::vector<examined_member> out(1);
  const auto own = text(health, "ConsensusID");
  std::vector<std::int64_t> clocks_ms{0};
  for_each_in(health, "Members", [&](const value& row) {
    if (text(row, "ConsensusID") == own)
      return;
    out.push_back(known_of(row, health));
    if (whole(row, "ClockErrorUs") >= 0)
      clocks_ms.push_back(whole(row, "ClockOffsetUs") / 1000);
  });
  // The median clock counts as right, so that one wrong clock is one finding.
  std::ranges::sort(clocks_ms);
  auto& self = out.front();
  self.skew_ms = -clocks_ms[clocks_ms.size() / 2];
  self.id = own;
  self.name = text(health, "Name");
  self.health = std::move(health);
  self.standby = std::move(standby);
  return out;
}

} // namespace holdfast::findings
