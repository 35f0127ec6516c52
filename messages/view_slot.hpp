// The newest view of the store, for local readers: they need not ask `replay` each time. Each change empties the slot. If somebody
// had read the view in it, the view after the change is put in at once. `replay` writes, any thread reads; it outlives restarts of
// replay.
#pragma once

#include "messages/object_view.hpp"

#include <memory>
#include <mutex>
#include <utility>

namespace holdfast::msg {

class view_slot {
public:
  /// Null: ask `replay`.
  [[nodiscard]] view_ptr read() {
    const std::lock_guard held(mutex_);
    was_read_ = true;
    return view_;
  }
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
};
using view_slot_ptr = std::shared_ptr<view_slot>;

} // namespace holdfast::msg
