// Findings about stored data that nears what a member's memory or disk can hold.
#include "findings/findings_parts.hpp"
#include "store/space/policy.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace holdfast::findings {

namespace {

std::string mib_text(std::uint64_t bytes) {
  return fmt::format("{} MiB", (bytes + space::mib / 2) / space::mib);
}

/// Empty for what goes only together with other data.
std::string deletion_command(const std::string& consumer) {
  if (consumer == "indexes" || consumer == "internal")
    return {};
  if (consumer == "etcd keys")
    return "`etcdctl del --prefix PREFIX`";
  if (consumer == "keys")
    return "`holdfast kv delete KEY`";
  if (consumer == "jobs" || consumer == "job logs")
    return "`holdfast jobs purge --keep 3`";
  return fmt::format("`holdfast {} destroy ID`", consumer);
}

finding shortage_of(const std::string& member, const space::report& use, bool only_machines) {
  std::vector<std::string> largest;
  std::vector<std::string> commands;
  for (const auto& one : use.consumers) {
    if (largest.size() == 3 || (!largest.empty() && one.bytes < use.data / 20))
      break;
    largest.push_back(one.name + " " + mib_text(one.bytes));
    if (auto command = deletion_command(one.name);
        !command.empty() && std::ranges::count(commands, command) == 0)
      commands.push_back(std::move(command));
  }
  const bool full = use.stage == "refuse";
  const auto* effect = "";
  if (space::stage_of(use.data, use.limit, false) == space::stage::refuse)
    effect = "; writes that do not fit are refused";
  else if (full)
    effect = "; the others have more and go on, so this member may fail";
  else if (only_machines || use.data > use.limit / 10 * 9)
    effect = "; machine and discovery tokens are near or at their share";
  const bool memory = use.resource == "memory";
  return {"space-low", full ? severity::error : severity::warning, member,
          fmt::format("stores {} of the {} that its {} allows ({}){}", mib_text(use.data),
                      mib_text(use.own_limit), memory ? "memory budget" : "disk", fmt::join(largest, ", "),
                      effect),
          (commands.empty() ? "" : fmt::format("delete data with {}, or ", fmt::join(commands, " or "))) +
              (memory ? "restart it with more memory or a higher --memory-budget"
                      : "free space on the file system of its log")};
}

} // namespace

void examine_space(const std::vector<examined_member>& members, std::vector<finding>& out) {
  for (const auto& member : members) {
    const auto& use = member.health.space_use;
    if (!member.error.empty() || !use || (member.health.consensus.disk_full && use->data < space::mib))
      continue;
    const bool low = use->stage == "warn" || use->stage == "refuse";
    const auto machines = std::ranges::find(use->consumers, std::string("machines"), &space::consumer::name);
    if (low || (machines != use->consumers.end() && machines->bytes > use->limit / 5 * 2))
      out.push_back(shortage_of(member.id, *use, !low));
  }
}

} // namespace holdfast::findings
