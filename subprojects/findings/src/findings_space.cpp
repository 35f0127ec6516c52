// Findings about stored data that nears what a member's memory or disk can hold.
#include "findings/findings_parts.hpp"
#include "store/space/members.hpp"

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

struct largest_parts {
  std::string text;
  std::string deletion; ///< "delete data with ..., or "; may be empty
};

largest_parts largest_of(const space::report& use) {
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
  return {largest.empty() ? "" : fmt::format(" ({})", fmt::join(largest, ", ")),
          commands.empty() ? "" : fmt::format("delete data with {}, or ", fmt::join(commands, " or "))};
}

/// `limit` is that of the cluster or pair.
finding shortage_of(const std::string& member, const space::report& use, std::uint64_t limit,
                    bool only_machines) {
  const bool full = use.stage == "refuse";
  const auto* effect = "";
  if (space::stage_of(use.data, limit, false) == space::stage::refuse)
    effect = "; writes that do not fit are refused";
  else if (full)
    effect = "; the others have more and go on, so this member may fail";
  else if (only_machines || use.data > limit / 10 * 9)
    effect = "; machine and discovery tokens are near or at their share";
  const bool memory = use.resource == "memory";
  const auto parts = largest_of(use);
  const auto raised =
      memory && use.default_budget != 0
          ? fmt::format("; the budget was raised from {} for existing data", mib_text(use.default_budget))
          : "";
  return {"space-low", full ? severity::error : severity::warning, member,
          fmt::format("stores {} of the {} that its {} allows{}{}{}", mib_text(use.data),
                      mib_text(use.own_limit), memory ? "memory budget" : "disk", parts.text, raised, effect),
          parts.deletion + space::more_of(memory ? space::resource::memory : space::resource::disk)};
}

/// As `witness` knows it. Unknown parts are no obstacle.
space::capacity capacity_of(const examined_member& member, const examined_member& witness) {
  if (const auto& use = member.health.space_use)
    return {use->memory_budget, use->wal + use->disk_free};
  const auto& rows = witness.health.members;
  const auto row = std::ranges::find(rows, member.id, &msg::peer_health::consensus_id);
  if (row == rows.end())
    return {space::unlimited, space::unlimited};
  return {row->memory_budget.value_or(space::unlimited), row->log_disk.value_or(space::unlimited)};
}

finding too_small(const std::string& member, space::capacity has, space::capacity needed,
                  const space::report& use) {
  if (space::holds(has, needed))
    return {"member-too-small", severity::warning, member,
            "can hold the data again, and waits for a snapshot",
            "wait; it returns automatically while a majority of the others runs"};
  const auto less = use.history > use.data ? "shorten the etcd history with `etcdctl compact REVISION`, "
                                             "giving the revision that the status report shows, or "
                                           : largest_of(use).deletion;
  return {"member-too-small", severity::error, member,
          "cannot hold the stored data, and does not count toward failure tolerance: it " +
              space::describe_shortage(has, needed),
          less + space::shortage_remedy(has, needed) + "; it returns automatically once the data fits"};
}

/// The member with the newest figures, among those that have any. Null if there is none.
const examined_member* best_witness(const std::vector<examined_member>& members) {
  const auto rank = [](const examined_member& one) {
    const auto& use = one.health.space_use;
    return std::tuple(use.has_value(), one.health.consensus.active_id == one.id,
                      one.health.consensus.applied_index);
  };
  const auto best = std::ranges::max_element(members, {}, rank);
  return best != members.end() && best->health.space_use ? &*best : nullptr;
}

} // namespace

void examine_space(const std::vector<examined_member>& members, std::vector<finding>& out) {
  const auto* witness = best_witness(members);
  if (witness == nullptr)
    return;
  const auto& shared = witness->health.space_use.value();
  // A standby does not know the limit of its active node.
  const bool is_standby = witness->standby.paired && witness->standby.role != "active";
  space::capacity needed; // release 0.5.0 reports none
  for (const auto& member : members) {
    if (const auto& use = member.health.space_use;
        use && (needed.memory == 0 || &member == witness) && use->needed_memory != 0)
      needed = {use->needed_memory, use->needed_disk};
  }
  for (const auto& member : members) {
    const auto& use = member.health.space_use;
    const auto& able = member.health.able;
    // With hardly any data, a full disk is all there is to say.
    const bool is_full = member.health.consensus.disk_full || able.is_faulty(msg::part::log_space);
    if (!is_in_reach(member) || (is_full && shared.data + shared.history < space::mib))
      continue;
    if (const auto has = capacity_of(member, *witness);
        able.is_faulty(msg::part::capacity) || !space::holds(has, needed))
      out.push_back(too_small(member.id, has, needed, shared));
    if (!use)
      continue;
    const bool low = use->stage == "warn" || use->stage == "refuse";
    const auto machines = std::ranges::find(use->consumers, std::string("machines"), &space::consumer::name);
    if (low || (machines != use->consumers.end() && machines->bytes > shared.limit / 5 * 2))
      out.push_back(shortage_of(member.id, *use, is_standby ? space::unlimited : shared.limit, !low));
  }
}

} // namespace holdfast::findings
