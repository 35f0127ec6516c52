// What the state-hash entries have shown on this node so far (WAL-06). Replay writes it. The cluster
// compares it with the other members' verdicts before it gives any state up, and notes in trouble() what came
// of that. Any thread.
#pragma once

#include "store/entry_kinds.hpp"

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

namespace holdfast::msg {

class state_verdict {
public:
  /// The newest index at which this node's state equalled the proposer's, also while it is doubted.
  std::atomic<std::uint64_t> same = 0;
  /// The first index at which this node's state was doubted; 0: it is not.
  std::atomic<std::uint64_t> differs = 0;

  /// Why nothing is served any more, and what to do; for people. Empty: the cluster has not given up.
  [[nodiscard]] std::string trouble() const {
    const std::lock_guard held(mutex_);
    return trouble_;
  }
  void set_trouble(std::string text) {
    const std::lock_guard held(mutex_);
    trouble_ = std::move(text);
  }

  /// This node's state at the index of a state-hash entry. The last 64 are kept.
  void note(std::uint64_t index, const state_digest& own) {
    const std::lock_guard held(mutex_);
    recent_.push_back({index, own});
    if (recent_.size() > most_recent)
      recent_.pop_front();
  }
  [[nodiscard]] std::optional<state_digest> own_at(std::uint64_t index) const {
    const std::lock_guard held(mutex_);
    const auto found = std::ranges::find(recent_, index, &seen::index);
    return found == recent_.end() ? std::nullopt : std::optional{found->own};
  }

  /// The state that all this was about is gone.
  void reset() {
    const std::lock_guard held(mutex_);
    same = 0;
    differs = 0;
    trouble_.clear();
    recent_.clear();
  }

private:
  struct seen {
    std::uint64_t index = 0;
    state_digest own;
  };
  static constexpr std::size_t most_recent = 64;

  mutable std::mutex mutex_;
  std::string trouble_;
  std::deque<seen> recent_; ///< newest last
};
using state_verdict_ptr = std::shared_ptr<state_verdict>;

} // namespace holdfast::msg
