#include "store/space/members.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace holdfast::space {

namespace {

std::uint64_t limit_of_member(const member& one) {
  return data_limit(one.has);
}

std::uint64_t mib_above(std::uint64_t bytes) {
  return (bytes + mib - 1) / mib;
}

} // namespace

capacity known_or(capacity told, capacity assumed) {
  return {told.memory != 0 ? std::min(told.memory, unlimited) : assumed.memory,
          told.disk != 0 ? std::min(told.disk, unlimited) : assumed.disk};
}

capacity smaller_of(capacity one, capacity other) {
  return {std::min(one.memory, other.memory), std::min(one.disk, other.disk)};
}

cluster_limit limit_of(std::vector<member> members) {
  std::ranges::stable_sort(members, std::greater{}, limit_of_member);
  auto quorum = std::ranges::count(members, member_role::voter, &member::role) / 2 + 1;
  cluster_limit out;
  for (const auto& one : members) {
    // A standby with a full disk only leaves the stream, but one without memory could never start again.
    const auto binding = one.role == member_role::standby ? capacity{one.has.memory, unlimited}
                         : one.role == member_role::voter && quorum-- > 0 ? one.has
                                                                          : out.room;
    if (data_limit(binding) < data_limit(out.room))
      out.set_by = one.name;
    out.room = smaller_of(out.room, binding);
  }
  return out;
}

// A member survives more history than the policy plans for: memory by the share for requests, and the disk by dropping its
// older generation.
capacity needed_for(usage stored, capacity room) {
  const auto all = stored.data + stored.history;
  const auto most = data_limit(room) / 20 * 19;
  return {std::min(std::max(stored.data, all / 5 * 4), most),
          std::min(disk_needed(std::min(std::max(stored.data, all / 2), most)), room.disk / 20 * 19)};
}

capacity capacity_to_record(capacity now, capacity recorded) {
  const auto [low, high] = std::minmax({data_limit(now), data_limit(recorded)});
  if (recorded != capacity{} && high - low <= std::max(high / 8, mib))
    return recorded;
  return {mib_above(now.memory) * mib, mib_above(now.disk) * mib};
}

std::string describe_shortage(capacity has, capacity needed) {
  if (has.memory < needed.memory)
    return fmt::format("needs a memory budget of {} MiB for the data and its history, and has {} MiB",
                       mib_above(needed.memory), has.memory / mib);
  return fmt::format("needs {} MiB of disk space for the log and its snapshots, and has {} MiB",
                     mib_above(needed.disk), has.disk / mib);
}

std::string shortage_remedy(capacity has, capacity needed) {
  return more_of(has.memory < needed.memory ? resource::memory : resource::disk);
}

std::string more_of(resource which) {
  return which == resource::memory ? "restart it with more memory or a higher --memory-budget"
                                   : "free space on the file system of its log";
}

} // namespace holdfast::space
