// Who is told about applied changes, and how far they have been told. It outlives the replay actor, so
// subscriptions survive a restart and no subscriber hears a replayed change twice.
#pragma once

#include "messages/actors.hpp"
#include "store/view_slot.hpp"

#include <caf/all.hpp>

#include <algorithm>
#include <cstdint>
#include <mutex>
#include <optional>
#include <vector>

namespace holdfast::replay {

class change_feed {
public:
  /// A second subscription of the same actor changes nothing. Any thread.
  void subscribe(const caf::actor_addr& subscriber) {
    const std::lock_guard held(mutex_);
    if (std::ranges::find(subscribers_, subscriber) == subscribers_.end())
      subscribers_.push_back(subscriber);
  }

  /// Tells every subscriber. Null: changes were missed, so subscribers must read anew what they derived from
  /// the state. Empty: entries were applied that are old news, after somebody was shown a view without them; that is the same for
  /// whoever keeps what he derived until he hears of a change. Any thread.
  void tell(const msg::changes_ptr& batch) {
    for (const auto& subscriber : living())
      caf::anon_send(subscriber, msg::changes_atom::value, batch);
  }

  const msg::view_slot_ptr local_view = std::make_shared<msg::view_slot>();
  /// Log index; what was on disk when the process began is old news. For `replay` alone, or between two lives of it.
  std::optional<std::uint64_t> told;
  bool caught_up = false; ///< an earlier run of `replay` had caught up with this log. Owned like `told`

private:
  std::vector<caf::actor> living() {
    std::vector<caf::actor> out;
    const std::lock_guard held(mutex_);
    out.reserve(subscribers_.size());
    std::erase_if(subscribers_, [&out](const caf::actor_addr& address) {
      auto subscriber = caf::actor_cast<caf::actor>(address);
      if (!subscriber)
        return true;
      out.push_back(std::move(subscriber));
      return false;
    });
    return out;
  }

  std::mutex mutex_;
  std::vector<caf::actor_addr> subscribers_; ///< weak: the feed keeps nobody alive
};

} // namespace holdfast::replay
