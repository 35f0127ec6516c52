// Findings about keys, and about the services of holdfast-run.
#include "findings/findings_parts.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

namespace holdfast::findings {

namespace {

/// All members hold the same keys, so the first report suffices.
void examine_key_quota(const std::vector<examined_member>& members, std::vector<finding>& out) {
  for (const auto& member : members) {
    for (const auto& row : member.health.errors) {
      if (!member.error.empty() || !row.event.starts_with("key_quota_"))
        continue;
      const bool full = row.event == "key_quota_full";
      out.push_back({"keys-full", full ? severity::error : severity::warning, "",
                     row.reason + (full ? "; writes that do not fit are refused" : ""),
                     "delete keys that are no longer needed, or store large values as files"});
      return;
    }
  }
}

} // namespace

void examine_services(const std::vector<examined_member>& members, std::vector<finding>& out) {
  examine_key_quota(members, out);
  std::set<std::string> all;
  for (const auto& member : members) {
    for (const auto& one : member.health.consensus.services)
      all.insert(one.name);
  }
  for (const auto& member : members) {
    if (!member.error.empty())
      continue;
    auto missing = all;
    std::vector<std::string> failures;
    std::vector<std::string> rejections;
    std::vector<std::string> waiting;
    for (const auto& one : member.health.consensus.services) {
      const auto& name = one.name;
      missing.erase(name);
      if (one.failing)
        failures.push_back(fmt::format("service {} fails: {}", name, one.error));
      else if (one.state == "waiting" && member.health.consensus.active_id == member.id)
        waiting.push_back(fmt::format("is active, but service {} does not run: {}", name, one.error));
      if (!one.config_error.empty())
        rejections.push_back(fmt::format("configuration of service {}: {}", name, one.config_error));
    }
    const auto add = [&](rule_ref rule, severity how, const char* start, const auto& items,
                         const char* remedy) {
      if (!items.empty())
        out.push_back({rule, how, member.id, fmt::format("{}{}", start, fmt::join(items, "; ")), remedy});
    };
    add("service-fails", severity::error, "", failures,
        "see `journalctl -u holdfast-run@NAME` on its host; the active role moves to a member whose services "
        "work");
    add("service-config", severity::warning, "", rejections,
        "correct the configuration; until then the last good one stays in use");
    add("service-down", severity::error, "", waiting,
        "`holdfast kv get locks/NAME` shows who holds its lock");
    // Only a full report lists the services.
    if (!member.observer && !member.health.kernel.empty() &&
        !member.health.is_unresponsive(msg::part::consensus))
      add("service-missing", severity::warning, "lacks services that other members have: ", missing,
          "copy the service file to its host and run `systemctl enable --now holdfast-run@NAME` there");
  }
}

} // namespace holdfast::findings
