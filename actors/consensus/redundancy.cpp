#include "actors/consensus/redundancy.hpp"

#include <algorithm>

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

replica to_replica(const raft::member& member, const msg::member_digest& digest) {
  const auto faulty = digest.faulty_parts();
  const auto duties = digest.duties();
  const bool holds_address = duties.has(msg::duty::hold_address);
  const bool uses_files = !faulty.has(msg::part::transfer) && !faulty.has(msg::part::file_root);
  return {.eligible = !member.observer && holds_address && duties.has(msg::duty::serve_requests),
          .unheard = digest.unheard,
          .has_files = uses_files,
          .takes_files = uses_files,
          .votes = member.voter,
          .observer = member.observer,
          .holds_address = holds_address,
          .lacks_space = faulty.has(msg::part::capacity) || faulty.has(msg::part::log_space),
          .id = to_string(member.id)};
}

} // namespace holdfast::consensus
