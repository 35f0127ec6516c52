// Range and RangeStream, at the pace of their client.
#pragma once

#include "actors/etcd/context.hpp"

namespace holdfast::etcd {

/// Throws status.
runtime::task send_range(context& shared, rpc& call, read_source& source, const pb::RangeRequest& request);

} // namespace holdfast::etcd
