#include "store/space/policy.hpp"

#include <algorithm>
#include <array>

namespace holdfast::space {

namespace {

/// Below 16 MiB the log takes only deletions, and each of its files grows in steps of 1 MiB.
constexpr std::uint64_t disk_floor = 20 * mib;
/// Three snapshots, and as much as two more for logs and history.
constexpr std::uint64_t disk_factor = 5;
constexpr std::uint64_t idle_process = 64 * mib;

} // namespace

// One third for the data, one for its second copy, and one for requests.
std::uint64_t default_memory_budget(std::uint64_t usable) {
  return std::clamp(saturating_sub(usable, idle_process) / 3, 8 * mib, unlimited);
}

std::uint64_t memory_ceiling(std::uint64_t usable) {
  return default_memory_budget(usable) / 2 * 3;
}

std::uint64_t memory_needed(std::uint64_t data) {
  return idle_process + 2 * data;
}

// A fifth more keeps the data above the 80 % at which the warning begins.
std::uint64_t automatic_budget(std::uint64_t usable, std::uint64_t inherited) {
  return std::clamp(inherited + inherited / 5, default_memory_budget(usable), memory_ceiling(usable));
}

std::uint64_t data_limit(capacity of) {
  return std::min(of.memory, saturating_sub(of.disk, disk_floor) / disk_factor);
}

std::uint64_t disk_needed(std::uint64_t data) {
  return disk_floor + disk_factor * data;
}

// Three logs exist while a snapshot is written, and a fourth share is the margin. The minimum bounds write amplification.
std::uint64_t log_allowance(std::uint64_t disk, std::uint64_t snapshot) {
  return std::max({saturating_sub(disk, disk_floor + 3 * snapshot) / 4, snapshot / 8, mib});
}

std::uint64_t history_allowance(std::uint64_t limit, std::uint64_t data) {
  return std::max({saturating_sub(limit, data) / 3, limit / 16, mib});
}

stage stage_of(std::uint64_t data, std::uint64_t limit, bool reclaims) {
  // Refusals begin below the limit, with the first write that does not fit.
  if (data + std::min(limit / 10, 8 * mib) >= limit)
    return stage::refuse;
  if (data >= limit / 5 * 4)
    return stage::warn;
  return reclaims ? stage::reclaim : stage::enough;
}

std::string_view name_of(stage which) {
  constexpr std::array<std::string_view, 4> names{"enough", "reclaim", "warn", "refuse"};
  return names.at(static_cast<std::size_t>(which));
}

} // namespace holdfast::space
