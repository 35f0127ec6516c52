// Findings about keys, and about the services of holdfast-run.
#include "findings/findings_parts.hpp"
#include "util/shell_word.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <optional>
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

/// Members report the same keyspace, but some may lag, so the most severe report counts.
void examine_etcd_quota(const std::vector<examined_member>& members, std::vector<finding>& out) {
  for (const bool full : {true, false}) {
    for (const auto& member : members) {
      for (const auto& row : member.health.errors) {
        if (!member.error.empty() || row.event != (full ? "etcd_quota_full" : "etcd_quota_low"))
          continue;
        out.push_back({"etcd-full", full ? severity::error : severity::warning, "",
                       row.reason + (full ? "; writes that do not fit are refused" : ""),
                       "delete etcd keys that are no longer needed, or raise --etcd-quota on every member"});
        return;
      }
    }
  }
}

std::string service_down_remedy(const std::string& name) {
  return fmt::format(
      "see `journalctl -u {}` on its host; if it waits for its lock, `holdfast kv get {}` shows the holder",
      util::shell_word("holdfast-run@" + name), util::shell_word("locks/" + name));
}

/// Only a full report lists the services.
bool lists_services(const examined_member& member) {
  return member.error.empty() && !member.health.kernel.empty() &&
         !member.health.is_unresponsive(msg::part::consensus);
}

/// From its own report, or else from its digest.
std::optional<msg::service_counts> service_counts_of(const examined_member& member,
                                                     const std::vector<examined_member>& all) {
  if (lists_services(member) || member.own_view)
    return msg::count_services(member.health.consensus.services);
  for (const auto& witness : all) {
    const auto row = std::ranges::find(witness.health.members, member.id, &msg::peer_health::consensus_id);
    if (row != witness.health.members.end() && row->services)
      return row->services;
  }
  return std::nullopt;
}

/// A `where: active` service that any member has runs nowhere unless the active one runs it.
void examine_active_services(const examined_member& active, const std::vector<examined_member>& all,
                             std::vector<finding>& out) {
  const auto own = service_counts_of(active, all);
  if (!own)
    return;
  const auto& listed = active.health.consensus.services;
  const bool has_list = lists_services(active) || active.own_view;
  std::set<std::string> lacking;
  bool another_has_more = false;
  for (const auto& member : all) {
    // A runner that has not reported yet, or is of an earlier release, counts only as defined.
    if (const auto counts = service_counts_of(member, all); counts && !member.observer)
      another_has_more = another_has_more || (counts->single > own->single && counts->defined > own->defined);
    for (const auto& one : member.health.consensus.services) {
      if (has_list && one.where == "active" &&
          std::ranges::count(listed, one.name, &msg::service_status::name) == 0)
        lacking.insert(one.name);
    }
  }
  if (!lacking.empty() || another_has_more)
    out.push_back(
        {"service-nowhere", severity::error, active.id,
         "is active, but lacks services, which therefore run nowhere" +
             (lacking.empty() ? "" : fmt::format(": {}", fmt::join(lacking, ", "))),
         "copy the service files to its host and enable them, or move the role: holdfast ha transfer"});
  if (!has_list && own->running < own->single)
    out.push_back({"service-down", severity::error, active.id,
                   fmt::format("is active, but runs only {} of its {} `where: active` services", own->running,
                               own->single),
                   "`holdfast services` shows which, and why"});
}

} // namespace

void examine_services(const std::vector<examined_member>& members, std::vector<finding>& out) {
  examine_key_quota(members, out);
  examine_etcd_quota(members, out);
  std::set<std::string> all;
  for (const auto& member : members) {
    for (const auto& one : member.health.consensus.services)
      all.insert(one.name);
  }
  for (const auto& member : members) {
    if (!member.error.empty())
      continue;
    const auto names_it = [&member](const auto& one) { return one.health.consensus.active_id == member.id; };
    if (member.second_hand ? std::ranges::any_of(members, names_it) : names_it(member))
      examine_active_services(member, members, out);
    auto missing = all;
    std::vector<std::string> failing;
    std::vector<std::string> failures;
    std::vector<std::string> rejections;
    std::vector<std::string> waiting;
    std::vector<std::string> waiting_remedies;
    std::vector<std::string> unstored;
    for (const auto& one : member.health.consensus.services) {
      const auto& name = one.name;
      missing.erase(name);
      if (one.failing)
        failing.push_back(name);
      if (one.failing)
        failures.push_back(fmt::format("service {} fails: {}", name, one.error));
      else if (one.state == "waiting" && member.health.consensus.active_id == member.id) {
        waiting.push_back(fmt::format("is active, but service {} does not run: {}", name, one.error));
        waiting_remedies.push_back(service_down_remedy(name));
      }
      if (!one.storage_error.empty())
        unstored.push_back(fmt::format("service {}: {}", name, one.storage_error));
      if (!one.config_error.empty())
        rejections.push_back(fmt::format("configuration of service {}: {}", name, one.config_error));
    }
    const auto add = [&](rule_ref rule, severity how, const char* start, const auto& items,
                         const std::string& remedy) {
      if (!items.empty())
        out.push_back({rule, how, member.id, fmt::format("{}{}", start, fmt::join(items, "; ")), remedy});
    };
    add("service-fails", severity::error, "", failures,
        fmt::format("see `journalctl -u holdfast-run@{}` on its host; a cluster moves the active role to a "
                    "member whose services work, and a pair does not",
                    fmt::join(failing, " -u holdfast-run@")));
    add("service-config", severity::warning, "", rejections,
        "correct the configuration; if it was rejected as a whole, the last good one stays in use");
    add("service-storage", severity::warning, "", unstored,
        "correct the cause before a failover, because the next member would lack these data");
    add("service-down", severity::error, "", waiting, fmt::format("{}", fmt::join(waiting_remedies, "; ")));
    if (!member.observer && lists_services(member))
      add("service-missing", severity::warning, "lacks services that other members have: ", missing,
          fmt::format(
              "copy the service file to its host and run `systemctl enable --now holdfast-run@{}` there",
              fmt::join(missing, " holdfast-run@")));
  }
}

} // namespace holdfast::findings
