#include "store/space/policy.hpp"

#include <algorithm>
#include <array>

namespace holdfast::space {

namespace {

/// Below 16 MiB the log takes only deletions, and each of its files grows in steps of 1 MiB.
constexpr std::uint64_t disk_floor = 20 * mib;
/// Three snapshots, and as much as two more for logs and history.
constexpr std::uint64_t disk_factor = 5;

capacity known_or(capacity told, capacity assumed) {
  return {told.memory != 0 ? std::min(told.memory, unlimited) : assumed.memory,
          told.disk != 0 ? std::min(told.disk, unlimited) : assumed.disk};
}

capacity smaller_of(capacity one, capacity other) {
  return {std::min(one.memory, other.memory), std::min(one.disk, other.disk)};
}

} // namespace

// One third for the data, one for its second copy, and one for requests.
std::uint64_t default_memory_budget(std::uint64_t usable) {
  constexpr std::uint64_t idle_process = 64 * mib;
  return std::clamp(saturating_sub(usable, idle_process) / 3, 8 * mib, unlimited);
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

plan make_plan(capacity own, const std::vector<peer>& peers, std::size_t quorum, std::uint64_t data) {
  plan out;
  own = known_or(own, out.binding);
  std::vector<capacity> voters;
  const auto take = [&](peer_role role, capacity has) {
    if (role == peer_role::voter)
      voters.push_back(has);
    // A standby with a full disk only leaves the stream, but one without memory could never start again.
    if (role == peer_role::standby)
      out.binding.memory = std::min(out.binding.memory, has.memory);
    // Reclaiming for a member that is far too small would slow the others and not save it.
    if (data_limit(has) >= data / 2 && data_limit(has) > 0)
      out.smallest = smaller_of(out.smallest, has);
  };
  take(peer_role::voter, own);
  for (const auto& one : peers)
    take(one.role, known_or(one.has, own));
  std::ranges::stable_sort(voters, std::greater{}, data_limit);
  for (std::size_t at = 0; at < std::min(quorum, voters.size()); ++at)
    out.binding = smaller_of(out.binding, voters[at]);
  out.smallest = smaller_of(out.smallest, out.binding);
  return out;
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
