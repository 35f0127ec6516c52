#include <raft/limits.hpp>
#include <raft/timing.hpp>

#include <algorithm>
#include <array>

#include <raft/quorum.hpp>

namespace holdfast::raft {

std::string limits::violation() const {
  const auto guard = lease_length + lease_length * clock_drift_permille / 1000;
  struct rule {
    bool holds;
    const char* text;
  };
  const rule rules[] = {
      {heartbeat_interval > duration{0}, "heartbeat_interval must be positive"},
      // Two heartbeats may be lost before anybody doubts the leader.
      {heartbeat_interval * 3 <= election_timeout_min,
       "election_timeout_min must be at least 3 heartbeat intervals"},
      {election_timeout_min < election_timeout_max, "election_timeout_max must exceed election_timeout_min"},
      // A voter that helped to extend a lease grants no vote before it has ended.
      {guard < election_timeout_min,
       "lease_length with clock drift must be shorter than election_timeout_min"},
      {lease_length > heartbeat_interval, "lease_length must exceed the heartbeat interval that extends it"},
      {refused_link_delay_max < election_timeout_min,
       "refused_link_delay_max must be below election_timeout_min"},
      {disk_stall_limit >= heartbeat_interval, "disk_stall_limit must be at least one heartbeat interval"},
      {disk_stall_limit <= election_timeout_max, "disk_stall_limit must not exceed election_timeout_max"},
      {append_retry_interval >= heartbeat_interval,
       "append_retry_interval must be at least one heartbeat interval"},
      {max_members > 0 && max_members <= max_voters, "max_members must be 1 to 64"},
      {max_append_entries > 0 && max_inflight_appends > 0, "append windows must not be empty"},
      {max_append_bytes <= max_inflight_bytes, "max_inflight_bytes must hold at least one append"},
      {max_entry_bytes <= max_uncommitted_bytes, "max_uncommitted_bytes must hold at least one entry"},
      {max_uncommitted_entries > 0 && max_apply_ahead_entries > 0,
       "proposal and apply windows must not be empty"},
      {first_timeout_spread_permille > 0 && first_timeout_spread_permille <= 1000,
       "first_timeout_spread_permille must be 1 to 1000"},
      {max_pending_reads > 0, "max_pending_reads must be positive"},
      {snapshot_chunk_bytes.value > 0 && max_disk_read_bytes.value > 0, "chunks must not be empty"},
  };
  for (const rule& r : rules)
    if (!r.holds)
      return r.text;
  return {};
}

const timing* find_timing(std::string_view name) {
  using namespace std::chrono_literals;
  static constexpr std::array<timing, 3> presets{
      {{"lan", 20ms, 200ms, 190ms}, {"default", 100ms, 500ms, 400ms}, {"wan", 500ms, 3000ms, 2500ms}}};
  const auto* found = std::ranges::find(presets, name, &timing::name);
  return found == presets.end() ? nullptr : found;
}

limits with_timing(limits base, const timing& chosen) {
  base.heartbeat_interval = chosen.heartbeat;
  base.election_timeout_min = chosen.election_timeout;
  base.election_timeout_max = chosen.election_timeout * 2;
  base.lease_length = chosen.lease;
  base.first_timeout_spread_permille = 250;
  // Where responses take longer, so does everything that waits for one. Nothing may be slower than an election.
  for (auto* wait : {&base.append_retry_interval, &base.snapshot_retry_interval, &base.outcome_wait,
                     &base.read_timeout, &base.removed_notice_duration})
    *wait =
        std::max(*wait, *wait * base.election_timeout_min.count() / limits{}.election_timeout_min.count());
  base.refused_link_delay_max = std::min(base.refused_link_delay_max, base.election_timeout_min / 2);
  base.disk_stall_limit =
      std::clamp(base.disk_stall_limit, base.election_timeout_min, base.election_timeout_max);
  return base;
}

} // namespace holdfast::raft
