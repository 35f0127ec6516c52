#include "tools/holdfast/upgrade/upgrade_plan.hpp"

#include "tools/client/documents/json_access.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <tuple>

namespace holdfast::cli {

namespace {

constexpr std::uint64_t entries_on_their_way = 256; ///< so many a member may lack under load

bool is_active_member(const upgrade_member& member) {
  return text(member.health, "Active") == member.id;
}

void look_at_programs(const std::vector<upgrade_member>& members, upgrade_plan& out) {
  const upgrade_member* first = nullptr;
  for (const auto& member : members) {
    if (!member.error.empty() || member.is_first_release())
      continue;
    const auto& health = member.health;
    const auto installed = member.installed();
    if (const auto trouble = text(health, "InstalledTrouble"); !trouble.empty()) {
      out.defects.push_back(fmt::format("on {}, {}: install the package again", member.name, trouble));
      continue;
    }
    if (installed.empty()) {
      out.waits.push_back(member.name + " is still checking its installed version");
      continue;
    }
    first = first != nullptr ? first : &member;
    if (const auto other = first->installed(); other != installed)
      out.defects.push_back(
          fmt::format("{} has version {} installed and {} has {}: install the same on all members",
                      first->name, other, member.name, installed));
    if (!flag(health, "Replaced"))
      continue;
    out.goes_back = out.goes_back || number(health, "InstalledFormat") == 1;
    if (!flag(health, "Supervised"))
      out.defects.push_back(
          "nothing would start " + member.name +
          " again: run it as a systemd service or with --supervised, or restart it manually");
    if (number(health, "InstalledFormat") < number(health, "Format"))
      out.defects.push_back(
          fmt::format("version {} on {} cannot read the cluster's log any more: install {} or a later one",
                      installed, member.name, member.running()));
    for (const auto& other : members) {
      const bool overlap = number(health, "InstalledOldestProtocol") <=
                               std::max<std::uint64_t>(number(other.health, "Protocol"), 1) &&
                           number(other.health, "OldestProtocol") <= number(health, "InstalledProtocol");
      if (other.error.empty() && &other != &member && !overlap)
        out.defects.push_back(fmt::format(
            "version {} on {} is incompatible with version {} on {}: install an intermediate version first",
            installed, member.name, other.running(), other.name));
    }
  }
}

void look_at_readiness(const std::vector<upgrade_member>& members, upgrade_plan& out) {
  for (const auto& member : members) {
    const auto role = text(member.health, "Role");
    // The standby of a pair has no voters and names no active node.
    const bool standby = role == "follower" && member.error.empty() && member.health.HasMember("Voters") &&
                         number(member.health, "Voters") == 0;
    if (!member.error.empty())
      out.waits.push_back(member.name + " does not respond (" + member.error + ")");
    else if (role != "leader" && role != "follower")
      out.waits.push_back(member.name + " has no vote yet: it is " + role);
    else if (text(member.health, "Active").empty() && !standby)
      out.waits.push_back(member.name + " knows no active member");
    else if (number(member.health, "AppliedIndex") + entries_on_their_way <
             number(member.health, "CommitIndex"))
      out.waits.push_back(member.name + " has not applied its log yet");
    for_each_in(member.health, "Progress", [&](const value& row) {
      const auto other = std::ranges::find(members, text(row, "ConsensusID"), &upgrade_member::id);
      if (other == members.end())
        out.defects.emplace_back("a member joined meanwhile: start the command again");
      else if (other->error.empty() &&
               (number(row, "Behind") > entries_on_their_way || flag(row, "Snapshot")))
        out.waits.push_back(fmt::format("{} lacks {} entries", other->name, number(row, "Behind")));
    });
  }
}

} // namespace

bool upgrade_member::is_first_release() const {
  return error.empty() && !health.HasMember("Installed");
}

std::string upgrade_member::running() const {
  const std::string reported = text(health, "Version");
  return reported == "0.1.0" && !is_first_release() ? "0.2.0" : reported;
}

std::string upgrade_member::installed() const {
  const std::string reported = text(health, "Installed");
  return reported == "0.1.0" && number(health, "InstalledFormat") > 1 ? "0.2.0" : reported;
}

upgrade_plan plan_upgrade(const std::vector<upgrade_member>& members, bool goes_back, bool force) {
  upgrade_plan out;
  out.goes_back = goes_back;
  look_at_programs(members, out);
  look_at_readiness(members, out);
  for (std::size_t at = 0; at < members.size(); ++at) {
    if (members[at].is_first_release() ? !out.goes_back : flag(members[at].health, "Replaced"))
      out.order.push_back(at);
  }
  std::ranges::stable_sort(out.order, {}, [&members](std::size_t at) {
    const auto& member = members[at];
    return std::tuple(is_active_member(member), !member.observer, number(member.health, "AppliedIndex"));
  });
  constexpr std::size_t fewest_that_spare_one = 3;
  if (!out.order.empty() && !force && members.size() < fewest_that_spare_one)
    out.defects.emplace_back("a cluster of fewer than three has failure tolerance 0, so writes stop for a "
                             "moment: to accept that, repeat with --force");
  return out;
}

document upgrade_rows(const std::vector<upgrade_member>& members, const upgrade_plan& plan) {
  document out{rapidjson::kArrayType};
  auto& alloc = out.GetAllocator();
  for (std::size_t at = 0; at < members.size(); ++at) {
    const auto& member = members[at];
    const auto place = std::ranges::find(plan.order, at);
    std::string step = member.error.empty() ? "done" : "does not respond";
    if (place != plan.order.end())
      step = fmt::format("restart {} of {}{}", place - plan.order.begin() + 1, plan.order.size(),
                         member.is_first_release() ? ", by hand" : "");
    value row{rapidjson::kObjectType};
    const auto put = [&](const char* name, const std::string& content) {
      row.AddMember(value{name, alloc}, value{content.c_str(), alloc}, alloc);
    };
    put("Name", member.name);
    put("ConsensusID", member.id);
    put("Version", member.running());
    put("Installed", member.installed());
    put("Step", step);
    out.PushBack(row, alloc);
  }
  return out;
}

} // namespace holdfast::cli
