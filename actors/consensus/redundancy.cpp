#include "actors/consensus/redundancy.hpp"

#include <algorithm>
#include <functional>

namespace holdfast::consensus {

void progress_tracker::observe(const std::vector<raft::peer_status>& followers, raft::instant now) {
  std::erase_if(positions_, [&followers](const auto& known) {
    return std::ranges::find(followers, known.first, &raft::peer_status::id) == followers.end();
  });
  for (const auto& one : followers) {
    const auto [known, added] = positions_.try_emplace(one.id);
    auto& last = known->second;
    if (added || one.behind == 0 || one.match != last.match ||
        one.snapshot_stored.value > last.snapshot_bytes)
      last = {one.match, one.snapshot_stored.value, now};
  }
}

raft::duration progress_tracker::stalled_for(raft::node_id follower, raft::instant now) const {
  const auto known = positions_.find(follower);
  return known == positions_.end() ? raft::duration{0} : now - known->second.advanced_at;
}

raft::duration stall_limit(const msg::member_digest* digest, const raft::limits& bounds) {
  const auto usual = std::max<raft::duration>(std::chrono::seconds(3), bounds.election_timeout_min);
  const bool slow = digest != nullptr && digest->shows(4) && !digest->faulty_parts().has(msg::part::log_disk);
  return slow ? std::max(usual, bounds.disk_hang_limit / 2) : usual;
}

std::size_t failure_tolerance(const std::vector<replica>& replicas, std::size_t voters) {
  const auto hears = [&replicas](std::size_t one, std::size_t other) {
    return (replicas[one].unheard >> other & 1U) == 0;
  };
  std::vector<std::size_t> reach; // of each eligible member, itself included
  for (std::size_t one = 0; one < replicas.size(); ++one) {
    if (!replicas[one].stores || !replicas[one].eligible)
      continue;
    auto& count = reach.emplace_back();
    for (std::size_t other = 0; other < replicas.size(); ++other)
      count += replicas[other].stores && hears(one, other) && hears(other, one) ? 1 : 0;
  }
  std::ranges::sort(reach, std::greater{});
  // At worst, n failures take the n best connected members, and the next best loses n of its peers.
  std::size_t failures = 1;
  while (failures < reach.size() && reach[failures] > voters / 2 + failures)
    ++failures;
  return failures - 1;
}

} // namespace holdfast::consensus
