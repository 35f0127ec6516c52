#include "actors/etcd/space_share.hpp"

#include "actors/runtime/shared/space_tracker.hpp"

namespace holdfast::etcd {

double history_share(const msg::object_view& view) {
  const auto head = read_head(view);
  return head.bytes == 0
             ? 0
             : static_cast<double>(head.bytes - head.live_bytes) / static_cast<double>(head.bytes);
}

space_limits limits_for(const keyspace& keys, const space::tracker_ptr& tracker) {
  if (!tracker)
    return {};
  const auto limit = tracker->own().limit;
  const auto data = tracker->footprint_in(keys.view()).data;
  return {.live = keys.head.live_bytes + space::saturating_sub(limit, data),
          .leased = keys.head.live_bytes + space::saturating_sub(space::with_reserve(limit), data),
          .history = space::history_allowance(limit, data)};
}

} // namespace holdfast::etcd
