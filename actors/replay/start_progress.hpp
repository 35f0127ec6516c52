// Decides when a store that has just been started may be shown to clients. Pure.
#pragma once

#include "store/view_slot.hpp"

#include <algorithm>
#include <chrono>
#include <optional>

namespace holdfast::replay {

class start_progress {
public:
  static constexpr std::chrono::milliseconds tick_interval{50};
  /// Without progress or a source for this many ticks, the member assumes that there is no quorum.
  /// Ticks are counted rather than time, so that a pause of the process does not count.
  static constexpr unsigned patience = 40;

  /// `committed` is the commit index that this node saved before it stopped.
  explicit start_progress(std::uint64_t committed) : committed_(committed) {}

  /// The state at this index is recent enough.
  void confirm(std::uint64_t index) { target_ = std::min(target_.value_or(index), index); }
  void note_applied(std::uint64_t index) {
    if (std::exchange(applied_, index) != index)
      idle_ticks_ = 0;
  }
  /// A snapshot has replaced the log, which in a pair may have been longer.
  void note_install() { committed_ = 0; }
  /// Another member is sending what this one lacks, however long that takes.
  void note_source() { idle_ticks_ = 0; }
  void note_idle_tick() { idle_ticks_ = std::min(idle_ticks_ + 1, patience); }

  [[nodiscard]] bool is_confirmed() const { return target_.has_value(); }
  /// From then on, the phase is `ready` for good.
  [[nodiscard]] bool is_complete() const { return target_ && applied_ >= *target_; }
  [[nodiscard]] msg::store_phase phase() const {
    if (is_complete())
      return msg::store_phase::ready;
    if (applied_ < committed_)
      return msg::store_phase::replaying;
    return idle_ticks_ < patience ? msg::store_phase::catching_up : msg::store_phase::ready;
  }

private:
  std::uint64_t committed_;
  std::uint64_t applied_ = 0;
  std::optional<std::uint64_t> target_;
  unsigned idle_ticks_ = 0;
};

} // namespace holdfast::replay
