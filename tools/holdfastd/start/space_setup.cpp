#include "tools/holdfastd/start/space_setup.hpp"

#include "actors/etcd/space_share.hpp"
#include "actors/runtime/shared/space_tracker.hpp"
#include "nodefiles/state_file.hpp"
#include "util/log_line.hpp"
#include "util/process_limits.hpp"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <jemalloc/jemalloc.h>

namespace holdfast::daemon {

namespace {

constexpr const char* inherited_name = "inherited-data";

std::optional<std::uint64_t> load_inherited(const std::string& root) {
  std::uint64_t bytes = 0;
  return std::ifstream(root + "/" + inherited_name) >> bytes
             ? std::optional(std::min(bytes, space::unlimited))
             : std::nullopt;
}

space::disk_use measure_wal(const std::string& wal) {
  space::disk_use out;
  std::error_code failed;
  if (const auto found = std::filesystem::space(wal, failed); !failed)
    out.free = std::min<std::uint64_t>(found.available, space::unlimited);
  for (std::filesystem::directory_iterator at(wal, failed), end; !failed && at != end; at.increment(failed)) {
    const auto name = at->path().filename().string();
    std::error_code gone;
    const auto size = at->file_size(gone);
    if (!gone && (name.starts_with("log.") || name.starts_with("base.")))
      (std::ranges::count(name, '.') == 1 ? out.wal : out.temporary) += size;
  }
  return out;
}

/// By default, each arena keeps freed pages for ten seconds, and they count against a memory limit.
void return_freed_pages_sooner() {
  ssize_t decay_ms = 1000;
  for (const auto* name : {"arenas.dirty_decay_ms", "arena.0.dirty_decay_ms", "arena.1.dirty_decay_ms"})
    ::mallctl(name, nullptr, nullptr, &decay_ms,
              sizeof decay_ms); // fails for an arena that does not exist yet
}

} // namespace

space::tracker_ptr make_space_tracker(const settings& options, const std::string& root,
                                      const std::string& wal) {
  const auto usable = util::usable_memory();
  if (usable <= 2048 * space::mib)
    return_freed_pages_sooner();
  if (options.memory_budget > usable / 2)
    msg::log_line("memory_budget_high")
        .with("budget", options.memory_budget)
        .with("memory", usable)
        .with("advice", "snapshots need twice the stored data: lower --memory-budget, or add memory")
        .warn();
  const auto save = [root](std::uint64_t bytes) {
    return cluster::write_atomically(cluster::real_files(), root, inherited_name,
                                     std::to_string(bytes) + "\n")
        .empty();
  };
  return std::make_shared<space::tracker>(
      space::tracker::options{.usable_memory = std::min(usable, space::unlimited),
                              .memory_budget = options.memory_budget,
                              .log_limit = options.log_limit,
                              .history_share = etcd::history_share,
                              .measure_disk = [wal] { return measure_wal(wal); },
                              .inherited = load_inherited(root),
                              .save_inherited = save});
}

std::function<std::uint64_t(util::volume, std::uint64_t)> log_reserve_of(space::tracker_ptr tracker,
                                                                         const std::string& wal) {
  return [tracker = std::move(tracker), wal](util::volume files, std::uint64_t free_bytes) {
    return util::may_share_space(util::volume_of(wal), files) ? tracker->reserve_for_log(free_bytes) : 0;
  };
}

} // namespace holdfast::daemon
