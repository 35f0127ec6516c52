// The part of the sink that deals with a full disk.
#include "actors/standby/sink/sink_impl.hpp"

#include "actors/runtime/shared/space_tracker.hpp"

namespace holdfast::standby {

void sink_impl::take_disk_state(bool full, const std::string& why) {
  const bool was_full = std::exchange(disk_full_, full);
  if (full && link_)
    link_->end("the disk is full: " + why);
  // The writer reports what it has stored before it says this, so it has dropped the rest.
  if (was_full && !full && plan_ && plan_->awaits_disk())
    request(log_writer_, caf::infinite, msg::digests_atom::value, std::uint64_t{0})
        .then([this](const msg::log_digest& end) { plan_->on_dropped(end); });
}

void sink_impl::tell_capacity() {
  if (!config_.tracker || !link_ || plan_->news().state == msg::sync_state::connecting)
    return;
  const auto has = config_.tracker->own().has;
  link_->send(msg::stream::capacity{has.memory, has.disk});
}

} // namespace holdfast::standby
