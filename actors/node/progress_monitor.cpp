#include "actors/node/progress_monitor.hpp"

#include <algorithm>

namespace holdfast::node {

void progress_monitor::observe(const std::vector<progress_sample>& samples,
                               std::chrono::milliseconds interval) {
  using std::chrono::milliseconds;
  // Shorter than stuck_after: when a whole thread stops, its actors must never count as stuck and be restarted.
  constexpr milliseconds lane_silence(1500);
  for (auto& [lane, still] : lane_still_)
    still += interval;
  for (const auto& sample : samples) {
    auto& last = records_[sample.name];
    const bool moved = sample.life != last.life || sample.handled != last.handled;
    if (moved && !sample.own_thread)
      lane_still_[sample.lane] = milliseconds(0);
    if (moved || sample.queued == 0)
      last = {sample.life, sample.handled};
    else
      last.still += interval;
  }
  for (const auto& sample : samples) {
    auto& last = records_[sample.name];
    const bool lane_runs = sample.own_thread || sample.lane == nullptr ||
                           lane_still_.try_emplace(sample.lane, last.still).first->second < lane_silence;
    last.idle = sample.busy || !lane_runs ? milliseconds(0) : std::min(last.idle + interval, last.still);
    if (sample.own_thread && sample.busy)
      last.state = last.still < disk_wait_limit ? progress_state::moving : progress_state::blocked;
    else if (last.still < stuck_after)
      last.state = last.still < late_after ? progress_state::moving : progress_state::late;
    else
      last.state = last.idle >= stuck_after ? progress_state::stuck : progress_state::blocked;
  }
}

progress_state progress_monitor::state_of(const std::string& name) const {
  const auto found = records_.find(name);
  return found == records_.end() ? progress_state::moving : found->second.state;
}

} // namespace holdfast::node
