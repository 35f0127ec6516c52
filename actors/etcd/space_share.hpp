// Translates between the keyspace's sizes and the node's policy for space. Any thread.
#pragma once

#include "etcd/keyspace.hpp"
#include "store/space/capacity.hpp"

namespace holdfast::etcd {

/// The part of the keyspace that superseded versions take, from 0 to 1.
[[nodiscard]] double history_share(const msg::object_view& view);
/// For the next batch. `keys` has no changes yet.
[[nodiscard]] space_limits limits_for(const keyspace& keys, const space::tracker_ptr& tracker);

} // namespace holdfast::etcd
