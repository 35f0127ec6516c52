// What only the actor of the primary loop has. Other loops reach it through context::on_primary().
#pragma once

#include "actors/etcd/writes/forwarder.hpp"
#include "actors/etcd/writes/sequencer.hpp"

namespace holdfast::etcd {

struct primary_parts {
  primary_parts(context& shared, const boost::asio::any_io_executor& executor)
      : queue(shared.role), writes(shared, queue), forwards(shared, queue, executor) {}

  call_queue queue;
  sequencer writes;
  forwarder forwards;
  /// One pool for all loops, so that users take turns and few responses are built at once.
  api::work_pool workers{2};
  /// Of normal priority, because a watch that falls too far behind is cancelled by a compaction.
  api::work_pool watch_workers{2};
};

} // namespace holdfast::etcd
