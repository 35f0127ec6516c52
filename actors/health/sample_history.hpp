// A sample every 5 s for half an hour. Pure.
#pragma once

#include "actors/protocol/sample.hpp"

namespace holdfast::node {

class sample_history {
public:
  /// Keeps the sample if one is due.
  void offer(const msg::member_health& health, const msg::member_counters& now, std::int64_t wall_ms) {
    constexpr auto every = msg::health_history::every;
    if (last_ && now.at < due_)
      return;
    if (last_)
      kept_.rows.push_back(protocol::history_row(health, *last_, now));
    if (std::ssize(kept_.rows) > std::chrono::minutes(30) / every)
      kept_.rows.pop_front();
    due_ = last_ && now.at < due_ + every ? due_ + every
                                          : now.at + every; // no drift, unless a sample was missed
    last_ = now;
    last_->actors = {};
    kept_.last_ms = wall_ms;
  }
  [[nodiscard]] const msg::health_history& kept() const { return kept_; }

private:
  std::optional<msg::member_counters> last_;
  std::chrono::steady_clock::time_point due_;
  msg::health_history kept_;
};

} // namespace holdfast::node
