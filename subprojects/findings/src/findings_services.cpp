// Findings about the services of holdfast-run.
#include "findings/findings_parts.hpp"
#include "findings/health_fields.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

namespace holdfast::findings {

void examine_services(const std::vector<examined_member>& members, std::vector<finding>& out) {
  std::set<std::string> all;
  for (const auto& member : members)
    for_each_in(member.health, "Services", [&all](const value& one) { all.insert(text(one, "Name")); });
  for (const auto& member : members) {
    if (!member.error.empty())
      continue;
    auto missing = all;
    std::vector<std::string> failures;
    std::vector<std::string> rejections;
    std::vector<std::string> waiting;
    for_each_in(member.health, "Services", [&](const value& one) {
      const auto name = text(one, "Name");
      missing.erase(name);
      if (flag(one, "Failing"))
        failures.push_back(fmt::format("service {} fails: {}", name, text(one, "Error")));
      else if (text(one, "State") == "waiting" && text(member.health, "Active") == member.id)
        waiting.push_back(
            fmt::format("is active, but service {} does not run: {}", name, text(one, "Error")));
      if (!text(one, "ConfigError").empty())
        rejections.push_back(fmt::format("configuration of service {}: {}", name, text(one, "ConfigError")));
    });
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
    if (!member.observer && json::member(member.health, "Kernel") != nullptr) // a full report, not a summary
      add("service-missing", severity::warning, "lacks services that other members have: ", missing,
          "copy the service file to its host and run `systemctl enable --now holdfast-run@NAME` there");
  }
}

} // namespace holdfast::findings
