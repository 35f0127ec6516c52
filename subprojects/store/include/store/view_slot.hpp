// The newest view of the store, for local readers: they need not ask `replay` each time. Each change empties the slot. If somebody
// had read the view in it, the view after the change is put in at once. `replay` writes, any thread reads; it outlives restarts of
// replay.
#pragma once

#include "store/object_view.hpp"

#include <atomic>
#include <memory>
#include <mutex>
#include <utility>

namespace holdfast::msg {

/// How far the store has come since it was last started.
enum class store_phase : std::uint8_t {
  replaying,   ///< it lacks entries that this node knew to be committed, so it is older than what clients have seen
  catching_up, ///< it may lack what was committed just before the stop, or since
  ready,       ///< it has caught up, or there is no member to catch up with
};

class view_slot {
public:
  /// Null: ask `replay`.
  [[nodiscard]] view_ptr read() {
    const std::lock_guard held(mutex_);
    was_read_ = true;
    return view_;
  }
  /// The same for a linearizable read. Null: ask `replay`, which has the members confirm.
  [[nodiscard]] view_ptr read_current() {
    const std::lock_guard held(mutex_); // so flag and view are of one life of `replay`
    if (!decides_alone_)
      return nullptr;
    was_read_ = true;
    return view_;
  }

  /// True while this node is the active one and the only voter. Nobody can then have answered a write that the newest view lacks.
  /// `consensus` takes it back before it sends anything that would let another member lead.
  [[nodiscard]] bool decides_alone() const { return decides_alone_; }
  void set_decides_alone(bool does) { decides_alone_ = does; }

  [[nodiscard]] store_phase phase() const { return phase_; }
  void set_phase(store_phase now) { phase_ = now; }

  /// `for_reader`: somebody asked for it, so it counts as read.
  void put(view_ptr view, bool for_reader) {
    const std::lock_guard held(mutex_);
    view_.swap(view);
    was_read_ = was_read_ || for_reader;
  }
  /// True when somebody has read since it was last emptied.
  bool clear() {
    view_ptr last; // ends outside the lock
    const std::lock_guard held(mutex_);
    view_.swap(last);
    return std::exchange(was_read_, false);
  }

private:
  std::mutex mutex_;
  view_ptr view_;
  bool was_read_ = false;
  std::atomic<bool> decides_alone_{false};
  std::atomic<store_phase> phase_{store_phase::ready};
};
using view_slot_ptr = std::shared_ptr<view_slot>;

} // namespace holdfast::msg
