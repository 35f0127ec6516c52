#include "tools/holdfast/upgrade/upgrade_space.hpp"

#include "store/space/members.hpp"
#include "tools/client/documents/json_access.hpp"
#include "util/process_limits.hpp"

#include <fmt/format.h>

#include <charconv>
#include <fstream>

namespace holdfast::cli {

namespace {

using space::mib;

std::uint64_t metric_in(std::string_view metrics, std::string_view name) {
  const auto line = fmt::format("\n{} ", name);
  const auto at = metrics.find(line);
  double value = 0;
  if (at != std::string_view::npos)
    std::from_chars(metrics.data() + at + line.size(), metrics.data() + metrics.size(), value);
  return value > 0 && value < static_cast<double>(space::unlimited) ? static_cast<std::uint64_t>(value) : 0;
}

/// Objects have no metric of their size, so they count through the resident memory.
std::uint64_t estimated_data(std::string_view metrics) {
  constexpr std::uint64_t process = 64 * mib;
  const auto etcd_keys = metric_in(metrics, "holdfast_etcd_live_bytes");
  const auto history = space::saturating_sub(metric_in(metrics, "holdfast_etcd_bytes"), etcd_keys);
  const auto resident =
      space::saturating_sub(metric_in(metrics, "holdfast_resident_bytes"), process + history + history / 4);
  return std::max(etcd_keys + metric_in(metrics, "holdfast_key_bytes"), resident / 8 * 7);
}

} // namespace

space_forecast forecast_space(const upgrade_member& member, std::string_view metrics,
                              std::optional<std::uint64_t> memory) {
  const auto data = estimated_data(metrics);
  const auto stores = fmt::format("{} stores about {} MiB, for which version {} needs", member.name,
                                  data / mib, member.installed());
  // The size of its two snapshots is not reported.
  const auto snapshots = std::min<std::uint64_t>(number(member.health, "Generation"), 2) * data;
  const auto disk = number(member.health, "DiskFree") + number(member.health, "LogBytes") + snapshots;
  if (number(member.health, "DiskSize") != 0 && data > mib && disk < space::disk_needed(data))
    return {
        .obstacle = fmt::format(
            "{} {} MiB of disk space for its log, so writes would stop: delete data, or free {} MiB there",
            stores, space::disk_needed(data) / mib, (space::disk_needed(data) - disk) / mib + 1)};
  const auto needed = space::memory_needed(data);
  if (memory && data >= space::memory_ceiling(*memory))
    return {.obstacle = fmt::format("{} {} MiB of memory. It has {} MiB, so writes would stop: delete data "
                                    "or add memory. If you have set "
                                    "--memory-budget for the new version, add --force",
                                    stores, needed / mib, *memory / mib)};
  if (!memory && needed > 256 * mib)
    return {.doubt = fmt::format("{} {} MiB of memory. Version {} reports none, so check that, or repeat "
                                 "this command on that host",
                                 stores, needed / mib, member.running())};
  return {};
}

// The guard is a child of the daemon, with the same limits.
std::optional<std::uint64_t> local_memory_of(const upgrade_member& member) {
  const auto* vip = object_in(member.health, "Vip");
  const auto* guard = vip != nullptr ? object_in(*vip, "Guard") : nullptr;
  const auto pid = guard != nullptr ? whole(*guard, "Pid") : 0;
  std::string command;
  std::getline(std::ifstream(fmt::format("/proc/{}/cmdline", pid)), command);
  if (pid <= 0 ||
      (command.find("holdfast") == std::string::npos && command.find("--base-root") == std::string::npos))
    return std::nullopt;
  return util::usable_memory("/", static_cast<pid_t>(pid));
}

std::string lack_of_space(const upgrade_member& member) {
  const auto* use = object_in(member.health, "Space");
  if (use == nullptr || number(*use, "Data") < number(*use, "OwnLimit"))
    return {};
  return fmt::format(
      "with version {}, {} can hold {} MiB of data, and {} MiB are stored: delete data, or {}",
      member.running(), member.name, number(*use, "OwnLimit") / mib, number(*use, "Data") / mib,
      space::more_of(text(*use, "Resource") == "memory" ? space::resource::memory : space::resource::disk));
}

} // namespace holdfast::cli
